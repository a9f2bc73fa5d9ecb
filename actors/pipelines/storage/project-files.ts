// Lists a project's files, and receives uploads as streams. A file appears under its name only when it is complete.
import { constants, existsSync } from 'node:fs'
import { mkdir, open, readdir, rm, stat } from 'node:fs/promises'
import { dirname, join, relative, sep } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { getSystemErrorMap } from 'node:util'
import { Fault } from 'troupe'
import { messageOf } from '../data/libraries.ts'
import { publishUpload, replacedVersions } from './replaced-files.ts'
import type { ReplacedFile } from './replaced-files.ts'
import type { Readable } from 'node:stream'
import type { Environment } from '../execution/environment.ts'

/** Bytes of one uploaded file. */
const uploadBytesMax = 16 * 2 ** 30
/** Files in the list of one project. */
const listedFilesMax = 5_000
/** An upload without a new part for this long is removed. */
const abandonedMs = 86_400_000
/** It is in the project's folder, so that every node of a cluster can continue an upload. */
const uploadsFolder = '.uploads'

export interface ProjectFile {
  readonly path: string
  readonly bytes: number
  readonly modified: string
  /** The uploads that it has replaced, until a run has accepted it. */
  readonly previous?: readonly ReplacedFile[]
}

export interface UploadPart {
  readonly path: string
  /** The same for all parts of one file, and safe as a file name. */
  readonly id: string
  readonly offset: number
  readonly length: number
  /** Bytes of the whole file. */
  readonly size: number
}

/** The most recently changed files, without hidden files and locks. */
export async function listFiles(environment: Environment): Promise<ProjectFile[]> {
  const root = dirname(environment.resolvePath(uploadsFolder))
  const files: ProjectFile[] = []
  for (const entry of existsSync(root) ? await readdir(root, { recursive: true, withFileTypes: true }) : []) {
    const file = join(entry.parentPath, entry.name)
    const names = relative(root, file).split(sep)
    if (names.some((name) => name.startsWith('.')) || entry.name.endsWith('.duckdb.lock')) continue
    const stats = await stat(file).catch(() => undefined)
    if (stats?.isFile() !== true) continue
    const previous = await replacedVersions(environment, file)
    files.push({
      path: names.join('/'),
      bytes: stats.size,
      modified: stats.mtime.toISOString(),
      ...(previous.length > 0 && { previous }),
    })
  }
  return files.toSorted((a, b) => b.modified.localeCompare(a.modified)).slice(0, listedFilesMax)
}

/** The absolute path. Throws `file-missing` or `path-denied`. */
export async function requireFile(environment: Environment, path: string): Promise<string> {
  const file = environment.resolvePath(path)
  if ((await stat(file).catch(() => undefined))?.isFile()) return file
  throw new Fault('file-missing', `There is no file "${path}"`, {
    hint: 'See "pipeline file list". In a cluster, pipelines.files must be a folder that the nodes share.',
    details: { status: 404 },
  })
}

/** Parts must arrive in order. Returns whether the file is complete. Throws `upload-failed` or `path-denied`. */
export async function receivePart(
  environment: Environment,
  part: UploadPart,
  body: Readable,
): Promise<boolean> {
  const { path, id, offset, length, size } = part
  const failure = (problem: string, hint: string): Fault =>
    new Fault('upload-failed', `Cannot store "${path}": ${problem}`, { hint, details: { status: 400 } })
  const target = environment.resolvePath(path)
  if (size > uploadBytesMax)
    throw failure(`it has more than ${uploadBytesMax} bytes`, 'Split or compress the file.')
  if (offset + length > size)
    throw failure('the part ends after the end of the file', 'Check offset and size.')
  const folder = environment.resolvePath(uploadsFolder)
  const partial = join(folder, id)
  await mkdir(folder, { recursive: true })
  if (offset === 0) await removeAbandoned(folder)
  const received = (await stat(partial).catch(() => undefined))?.size ?? 0
  if (received < offset)
    throw failure(
      `the bytes from ${received} to ${offset} are missing`,
      'Upload the file again. In a cluster, pipelines.files must be a folder that the nodes share.',
    )
  try {
    await using handle = await open(partial, constants.O_WRONLY | constants.O_CREAT)
    await handle.truncate(offset)
    await pipeline(body, handle.createWriteStream({ start: offset }))
    if (offset + length < size) return false
    await publishUpload(environment, partial, target)
  } catch (error) {
    if (offset === 0) await rm(partial, { force: true })
    throw failure(uploadProblem(error), 'Check the path and the free disk space, and upload the file again.')
  }
  await rm(partial, { force: true })
  return true
}

/** The cause of a failed upload, without the server's paths that the message of a system error has. */
export function uploadProblem(error: unknown): string {
  const { code, errno } = error as NodeJS.ErrnoException
  if (code === 'EISDIR') return 'a folder has this name'
  if (code === 'EEXIST' || code === 'ENOTDIR') return 'a file has the name of one of its folders'
  return getSystemErrorMap().get(errno ?? 0)?.[1] ?? messageOf(error)
}

async function removeAbandoned(folder: string): Promise<void> {
  for (const name of await readdir(folder)) {
    const stats = await stat(join(folder, name)).catch(() => undefined)
    if (stats?.isFile() && Date.now() - stats.mtimeMs > abandonedMs)
      await rm(join(folder, name), { force: true })
  }
}
