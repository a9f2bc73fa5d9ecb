// The folders in which apps keep changing files outside the journal. An app declares each one in the journal's
// `files/APP/folders/NAME.json`. A backup has its files under `files/APP/folders/NAME/`, and a restore leaves them
// there, until the app declares where the folder is now.
import { createReadStream, existsSync } from 'node:fs'
import { glob, readdir, readFile, rename, rm, stat, utimes } from 'node:fs/promises'
import { dirname, join, relative, resolve, sep } from 'node:path'
import { Fault } from '../../../runtime/faults/fault.ts'
import { SystemDurableDisk } from '../../platform/system/system-durable-disk.ts'
import { writeDurably } from './durable-copy.ts'

/** Uploads in progress, temporary files, locks, and the marker of a restore. */
const transient =
  /(^|\/)(\.uploads\/|lost\+found\/|\.[^/]*\.tmp$|\.restore$)|\.(duckdb|ddb)\.lock(-journal)?$|-shm$/
const markerName = '.restore'

export interface AppFolder {
  /** Letters and digits. */
  readonly name: string
  readonly path: string
  /** Default true. */
  readonly isIncluded?: boolean | undefined
  /** What a backup without the folder shows: what it has, and how to include it. */
  readonly leftOut: string
}

interface Declaration {
  readonly format: 1
  readonly path: string
  readonly leftOut?: string | undefined
}

export interface FolderFile {
  readonly path: string
  /** Where the file is on this machine. */
  readonly source: string
  readonly bytes: number
  readonly modifiedMs: number
  readonly inode: number
}

export interface AppFolderListing {
  readonly files: readonly FolderFile[]
  readonly leftOut: readonly string[]
}

/** @throws {Fault} `folder-occupied` `disk-failed` */
export async function declareFolder(
  filesDir: string,
  folder: AppFolder,
  node: { readonly cluster: unknown },
): Promise<void> {
  const { name, path, isIncluded = true } = folder
  const leftOut = isIncluded ? undefined : folder.leftOut
  const home = join(filesDir, 'folders', name)
  if (existsSync(home)) await finishRestore(home, resolve(path), node.cluster !== undefined)
  // A relative path stays right when the whole data folder is moved.
  const text = JSON.stringify({ format: 1, path: relative(dirname(home), path), leftOut })
  if ((await textOf(`${home}.json`)) !== text) await replaceFile(`${home}.json`, [Buffer.from(text)])
}

/** The most recently changed files come first, since they are the likeliest to change again before they are copied. */
export async function listAppFolders(journal: string): Promise<AppFolderListing> {
  const files: FolderFile[] = []
  const leftOut: string[] = []
  for await (const entry of glob('files/*/folders/*', { cwd: journal })) {
    const home = join(journal, entry)
    const folder = entry.endsWith('.json')
      ? (JSON.parse(await readFile(home, 'utf8')) as Declaration)
      : undefined
    const prefix = entry.replace(/\.json$/, '').replaceAll(sep, '/')
    for await (const file of filesIn(folder ? resolve(dirname(home), folder.path) : home)) {
      if (folder?.leftOut !== undefined) {
        leftOut.push(folder.leftOut)
        break
      }
      files.push({ ...file, path: `${prefix}/${file.path}` })
    }
  }
  return { files: files.toSorted((a, b) => b.modifiedMs - a.modifiedMs), leftOut }
}

/** What a backup of this node leaves out, whether those folders have files yet or not. Never rejects. */
export async function omittedFolders(node: {
  readonly journalUpkeep?: { readonly folder?: string | undefined } | undefined
}): Promise<string[]> {
  const journal = node.journalUpkeep?.folder
  if (journal === undefined) return []
  const read = async (entry: string): Promise<Declaration> =>
    JSON.parse(await readFile(join(journal, entry), 'utf8')) as Declaration
  // The backup itself reports a declaration that cannot be read.
  const folders = await Array.fromAsync(glob('files/*/folders/*.json', { cwd: journal }), read).catch(
    () => [],
  )
  return folders.flatMap(({ leftOut }) => leftOut ?? [])
}

async function* filesIn(folder: string, prefix = ''): AsyncGenerator<FolderFile> {
  for (const name of (await readdir(folder).catch(ignoreMissing)) ?? []) {
    const [source, path] = [join(folder, name), prefix + name]
    if (transient.test(path) || transient.test(`${path}/`)) continue
    const stats = await stat(source).catch(ignoreMissing)
    if (stats?.isDirectory()) yield* filesIn(source, `${path}/`)
    else if (stats?.isFile())
      yield { path, source, bytes: stats.size, modifiedMs: stats.mtimeMs, inode: stats.ino }
  }
}

/**
 * Newer files beside an older journal would be loaded twice, so the folder must be empty. The marker lets this node
 * continue after a crash, and tells the other nodes of a shared folder that it has these files.
 */
async function finishRestore(home: string, target: string, isShared: boolean): Promise<void> {
  const files = await Array.fromAsync(filesIn(home))
  const id = `${files.length} ${files.reduce((latest, { modifiedMs }) => Math.max(latest, Math.round(modifiedMs)), 0)}`
  const marker = join(target, markerName)
  const isDone = async (): Promise<boolean> => (await textOf(marker)) === `${id} done`
  const isEmpty = (await filesIn(target).next()).done === true
  if (isEmpty) await replaceFile(marker, [Buffer.from(id)])
  else if ((await textOf(marker))?.startsWith(id) !== true)
    throw new Fault('folder-occupied', `Cannot restore the files of "${target}": the folder is not empty`, {
      hint: `Move its files away. To keep them, although they may be newer than the journal, delete "${home}".`,
    })
  for (const { path, source, modifiedMs } of files)
    if (!(await isDone()) && !existsSync(join(target, path)))
      await replaceFile(join(target, path), createReadStream(source), modifiedMs)
  await replaceFile(marker, [Buffer.from(`${id} done`)])
  const discarded = temporaryBeside(home)
  await rename(home, discarded)
  await rm(discarded, { recursive: true })
  if (!isShared) await rm(marker)
}

async function replaceFile(
  path: string,
  chunks: Parameters<typeof writeDurably>[1],
  modifiedMs?: number,
): Promise<void> {
  const temporary = temporaryBeside(path)
  await writeDurably(temporary, chunks)
  await setModified(temporary, modifiedMs)
  await rename(temporary, path)
  await new SystemDurableDisk().syncFolder(dirname(path))
}

/** An app may tell the files that it has read by their times. */
export async function setModified(path: string, modifiedMs: number | undefined): Promise<void> {
  if (modifiedMs !== undefined) await utimes(path, modifiedMs / 1000, modifiedMs / 1000)
}

const temporaryBeside = (path: string): string => join(dirname(path), `.${crypto.randomUUID()}.tmp`)
const textOf = (path: string): Promise<string | undefined> => readFile(path, 'utf8').catch(ignoreMissing)

function ignoreMissing(error: unknown): undefined {
  if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
}
