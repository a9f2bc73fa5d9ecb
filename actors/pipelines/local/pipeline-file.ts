// Loads a definition from a file, and prepares the folder for the state of its local runs.
import { randomBytes } from 'node:crypto'
import { existsSync, linkSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Fault } from 'troupe'
import { messageOf } from '../data/libraries.ts'
import { parsePipeline } from '../definition/parse.ts'
import { readText } from '../../shared/text/encoding.ts'
import { checkDocumentSize } from '../formats/format.ts'
import type { Pipeline } from '../definition/pipeline.ts'

export interface PipelineFile {
  readonly source: unknown
  readonly pipeline: Pipeline
  /** Relative paths in the definition start here. */
  readonly folder: string
  readonly stateFolder: string
}

/** The text of a YAML or JSON file, or the default export of a module. */
export async function readDefinition(file: string): Promise<unknown> {
  if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true) {
    throw new Fault('file-missing', `There is no file ${file}`, {
      hint: 'Give the file of the definition, or --url for a pipeline on a server.',
    })
  }
  await checkDocumentSize(file)
  if (!/\.m?[jt]s$/.test(file))
    return readText(file).catch((error: unknown) => {
      if (!Fault.is(error)) throw error
      throw new Fault('file-invalid', `${file}: ${error.message}`, { hint: 'Save it as UTF-8.' })
    })
  try {
    const module = (await import(pathToFileURL(file).href)) as { default?: unknown; pipeline?: unknown }
    return JSON.parse(JSON.stringify(module.default ?? module.pipeline ?? null))
  } catch (error) {
    throw new Fault('pipeline-invalid', `Cannot load ${file}: ${messageOf(error)}`, {
      hint: 'Export definePipeline({…}) as the default.',
    })
  }
}

export async function loadPipelineFile(file: string, data?: string): Promise<PipelineFile> {
  const source = await readDefinition(file)
  const pipeline = await parsePipeline(source)
  const folder = dirname(resolve(file))
  return { source, pipeline, folder, stateFolder: resolve(data ?? join(folder, '.troupe'), pipeline.name) }
}

/** The state includes unredacted rows, so it is private and ignored by git. */
export function prepareStateFolder(folder: string): void {
  const keyFile = join(folder, 'hash-key')
  if (existsSync(keyFile)) return
  const temporary = `${keyFile}.${process.pid}`
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    writeFileSync(join(folder, '.gitignore'), '*\n', { flag: 'a' })
    writeFileSync(temporary, randomBytes(32).toString('hex'), { mode: 0o600, flush: true })
    // Of several processes, only the first creates the key.
    linkSync(temporary, keyFile)
  } catch (error) {
    if (!existsSync(keyFile)) {
      throw new Fault('folder-unwritable', `Cannot keep the pipeline's state: ${messageOf(error)}`, {
        hint: 'Choose another folder with --data.',
      })
    }
  }
  rmSync(temporary, { force: true })
}
