// Keeps the uploads that were replaced until a run has accepted their successor. The version of `a/b.csv` that was
// replaced at some time is `.replaced/a/b.csv/TIME_MS/b.csv`.
import { existsSync } from 'node:fs'
import { readdir, rm, stat } from 'node:fs/promises'
import { basename, dirname, join, matchesGlob, relative, sep } from 'node:path'
import { publishFile } from './files.ts'
import type { Environment } from '../execution/environment.ts'

/** Replaced versions of one uploaded file that are kept: the oldest, and the latest ones. */
const replacedVersionsMax = 10
const replacedFolder = '.replaced'

export interface ReplacedFile {
  /** Downloads like any path of the project. */
  readonly path: string
  readonly replaced: string
}

const rootOf = (environment: Environment): string => dirname(environment.resolvePath(replacedFolder))

const versionsFolder = (environment: Environment, file: string): string =>
  join(rootOf(environment), replacedFolder, relative(rootOf(environment), file))

async function timesIn(folder: string): Promise<number[]> {
  const names = existsSync(folder) ? await readdir(folder) : []
  return names
    .filter((name) => /^\d{13}$/.test(name))
    .map(Number)
    .toSorted((a, b) => a - b)
}

/** `source` must not change afterwards. */
export async function publishUpload(environment: Environment, source: string, file: string): Promise<void> {
  if ((await stat(file).catch(() => undefined))?.isFile() === true) {
    const folder = versionsFolder(environment, file)
    const times = await timesIn(folder)
    const nowMs = Math.max(Date.now(), (times.at(-1) ?? 0) + 1)
    await publishFile(file, join(folder, String(nowMs), basename(file)), true)
    for (const time of times.slice(1, 2 - replacedVersionsMax))
      await rm(join(folder, String(time)), { recursive: true, force: true })
  }
  await publishFile(source, file, true)
}

export async function deleteUpload(environment: Environment, file: string): Promise<void> {
  await rm(versionsFolder(environment, file), { recursive: true, force: true })
  await rm(file, { force: true })
}

/** The oldest first. */
export async function replacedVersions(environment: Environment, file: string): Promise<ReplacedFile[]> {
  const folder = versionsFolder(environment, file)
  return (await timesIn(folder)).map((time) => ({
    path: relative(rootOf(environment), join(folder, String(time), basename(file))).replaceAll(sep, '/'),
    replaced: new Date(time).toISOString(),
  }))
}

export const hasReplacedFiles = (environment: Environment): boolean =>
  environment.isConfined && existsSync(environment.resolvePath(replacedFolder))

/** Removes the replaced versions of the files that match `pattern`, unless a file has changed since it was read. */
export async function acceptUploads(
  environment: Environment,
  pattern: string,
  readMs: number,
): Promise<void> {
  const [folder, wanted] = [versionsFolder(environment, dirname(pattern)), basename(pattern)]
  for (const name of existsSync(folder) ? await readdir(folder) : []) {
    if (name !== wanted && !(wanted.includes('*') && matchesGlob(name, wanted))) continue
    const stats = await stat(join(dirname(pattern), name)).catch(() => undefined)
    if (stats?.isFile() === true && stats.ctimeMs <= readMs)
      await rm(join(folder, name), { recursive: true, force: true })
  }
}
