// Finds the files beside a source that the user probably expects it to read.
import { readdirSync, statSync } from 'node:fs'
import { basename, dirname, extname, join, matchesGlob } from 'node:path'
import { seriesPattern, stemOf } from '../../definition/file-names.ts'

const lettersOf = (name: string): string => stemOf(name).normalize().toLowerCase().replaceAll(/\P{L}/gu, '')

const isOf = (name: string, pattern: string): boolean =>
  name === pattern || (pattern.includes('*') && matchesGlob(name, pattern))

/**
 * Their names differ from that of the source only in digits, signs or case.
 * @param named all paths of the pipeline
 */
export function unreadFilesWarning(
  path: string,
  isSeries: boolean,
  named: readonly string[],
): string | undefined {
  const [folder, own] = [dirname(path), basename(path)]
  const modifiedMs = (name: string): number =>
    statSync(join(folder, name), { throwIfNoEntry: false })?.mtimeMs ?? 0
  const names = namesIn(folder)
  const alike = names.filter(
    (name) =>
      lettersOf(name) === lettersOf(own) &&
      !isOf(name, own) &&
      !named.some((other) => isOf(name, basename(other))),
  )
  if (alike.length === 0) return undefined
  if (isSeries)
    return `Files that do not match ${own} were not read; rename them if they belong to it: ${alike.join(', ')}`
  const readMs = names.reduce(
    (latest, name) => (isOf(name, own) ? Math.max(latest, modifiedMs(name)) : latest),
    0,
  )
  const newer = alike.filter((name) => extname(name) === extname(own) && modifiedMs(name) > readMs)
  const remedy = own.includes('*') ? '' : `; the series ${seriesPattern(own)} would include them`
  return newer.length === 0
    ? undefined
    : `Files that are newer than ${own} were not read${remedy}: ${newer.join(', ')}`
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder).filter((name) => /^[^.~].*\./.test(name))
  } catch {
    // A file can be readable in a folder that is not.
    return []
  }
}
