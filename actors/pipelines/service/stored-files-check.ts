// Finds, for `troupe check`, the saved pipelines whose stored files do not decode.
import { createReadStream } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { createGunzip } from 'node:zlib'
import { Fault } from 'troupe'
import { listFiles } from '../connectors/files.ts'
import { ownEncoding } from '../connectors/series/own-encoding.ts'
import { formatOfPath } from '../formats/formats.ts'
import { decodeStream } from '../../shared/text/encoding.ts'
import type { PipelineState } from '../orchestration/pipeline-state.ts'

/** @param roots the folders that may have a subfolder for each project */
export async function undecodableSources(
  { project, name, current, isDeleted }: PipelineState,
  roots: readonly string[],
): Promise<string[]> {
  const problems = new Map<string, string>()
  for (const [task, { read = {} }] of Object.entries(isDeleted ? {} : (current?.pipeline.tasks ?? {}))) {
    const { connection, connector, path, encoding } = read
    const encodings = read['encodings'] as Readonly<Record<string, string>> | undefined
    if (connection !== undefined || typeof path !== 'string') continue
    if (!/^(csv|jsonl?)$/.test(connector ?? formatOfPath(path) ?? '')) continue
    for (const root of roots) {
      const pattern = resolve(root, project, path.replaceAll(/\$\{[^}]*\}/g, '*'))
      for (const file of await listFiles(pattern)) {
        const problem = problems.has(task)
          ? undefined
          : await problemOf(
              join(dirname(pattern), file.name),
              encoding as string | undefined,
              encodings?.[file.name],
            )
        if (problem !== undefined)
          problems.set(
            task,
            `${project}/${name} needs the right encoding in its source "${task}". ${problem}`,
          )
      }
    }
  }
  return [...problems.values()]
}

/** @param named the file's entry in `encodings` */
async function problemOf(
  file: string,
  usual: string | undefined,
  named: string | undefined,
): Promise<string | undefined> {
  const encoding = named === undefined ? usual : await ownEncoding(file, named)
  const bytes = createReadStream(file)
  const content = (/\.gz$/i.test(file) ? bytes.compose(createGunzip()) : bytes) as AsyncIterable<Buffer>
  try {
    for await (const _ of decodeStream(content, encoding));
    return undefined
  } catch (error) {
    // A file that is damaged or gone is no matter of its encoding.
    return Fault.is(error) ? `${basename(file)}: ${error.message}` : undefined
  }
}
