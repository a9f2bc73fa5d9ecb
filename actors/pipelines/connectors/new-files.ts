// Chooses the files or objects that earlier runs have not read.
import { hash } from 'node:crypto'
import { Fault } from 'troupe'
import { isNamedAsCopy, periodsAmong, relativesOf } from '../definition/file-names.ts'
import { digestOf } from './series/copies.ts'
import { warnOfPossibleCopies } from './series/possible-copies.ts'
import { getOrInsert } from '../../shared/get-or-insert.ts'
import type { ReadContext } from './connector.ts'

/** Files that the pattern of a source with `onlyNew` may match. */
const trackedFilesMax = 20_000

export interface Listed {
  readonly name: string
  /** Changes with the content. */
  readonly version: string
  /** Of a file on disk, whose version consists of these. */
  readonly stats?: { readonly size: number; readonly mtimeMs: number }
}

const short = (text: string): string => hash('sha256', text, 'base64url').slice(0, 12)

/** The position has every listed file, so one that arrives late or with an old date is still read. */
export function newFiles(
  listed: readonly Listed[],
  { position, workspace, isStrict }: ReadContext,
): { names: string[]; position: Record<string, string> } {
  if (listed.length > trackedFilesMax) {
    throw new Fault('option-invalid', `onlyNew tracks ${trackedFilesMax} files, but ${listed.length} match`, {
      hint: 'Move loaded files away, or use a narrower pattern.',
    })
  }
  const known = (position ?? {}) as Readonly<Record<string, string>>
  const entries = listed.map(({ name, version, stats }) => ({
    name,
    stats,
    id: short(name),
    version: short(version),
  }))
  const unread = entries.filter(
    ({ id, version, stats }) => known[id] !== version && !isRestored(stats, known[id]),
  )
  for (const { name, id } of unread)
    if (known[id] !== undefined) workspace.warn(`${name} has changed, so all of its rows are read again`)
  const present = new Map(entries.map(({ id, version }) => [id, version]))
  // A file that is gone may return. Those that have been gone longest are forgotten first.
  const absent = isStrict === true ? Object.entries(known).filter(([id]) => !present.has(id)) : []
  return {
    names: unread.map(({ name }) => name),
    position: Object.fromEntries([...present, ...absent].slice(0, trackedFilesMax)),
  }
}

/**
 * Skips `x (1).csv` if it has the bytes of `x.csv`. An equal `x_north.csv`, and a file that only may be a copy, are
 * read with a warning.
 */
export async function withoutCopies(
  unread: readonly string[],
  listed: readonly Listed[],
  open: (name: string) => Promise<string>,
  context: ReadContext,
): Promise<readonly string[]> {
  const { workspace, isStrict = false } = context
  if (unread.length === 0) return unread
  const fresh = new Set(unread)
  const periodOf = periodsAmong(listed.map(({ name }) => name))
  const copies = new Map<string, string>()
  const groups = Map.groupBy(
    listed,
    ({ name, stats, version }) => `${stats?.size ?? version} ${periodOf(name)}`,
  )
  const present = new Set(listed.map(({ name }) => name))
  // A copy that was saved with other line ends has another size.
  const namesakes = unread.map((name) => [name, ...relativesOf(name).filter((other) => present.has(other))])
  const equalSized = Array.from(groups.values(), (group) => group.map(({ name }) => name))
  for (const group of [...equalSized, ...namesakes]) {
    const names = group.filter((name) => !copies.has(name)).toSorted((a, b) => a.length - b.length)
    const { read = [], arrived = [] } = Object.groupBy(names, (name) =>
      fresh.has(name) ? 'arrived' : 'read',
    )
    if (names.length <= 1 || arrived.length === 0) continue
    const originals = new Map<string, string>()
    for (const name of [...read, ...arrived]) {
      // An earlier file may have been archived since, and a warning is not worth a failed run.
      const digest = await open(name)
        .then(digestOf)
        .catch((error: unknown) => {
          if (isStrict) throw error
        })
      if (digest === undefined) continue
      const original = getOrInsert(originals, digest, name)
      // `compareFiles` warns of the copies that one run reads together.
      if (original !== name && fresh.has(name) && (isStrict || !fresh.has(original)))
        copies.set(name, original)
    }
  }
  const { once = [], twice = [] } = Object.groupBy(copies, (pair) =>
    pair.some(isNamedAsCopy) ? 'once' : 'twice',
  )
  for (const [times, pairs] of Object.entries({ once, twice }))
    if (pairs.length > 0)
      workspace.warn(
        `A copy of a file is counted ${times}: ${pairs.map((pair) => pair.join(' of ')).join(', ')}`,
      )
  const skipped = new Set(once.map(([copy]) => copy))
  const names = unread.filter((name) => !skipped.has(name))
  warnOfUnprovenCopies(names, copies, listed, context)
  return names
}

function warnOfUnprovenCopies(
  names: readonly string[],
  proven: ReadonlyMap<string, string>,
  listed: readonly Listed[],
  { position, workspace, isStrict }: ReadContext,
): void {
  const known = (position ?? {}) as Readonly<Record<string, string>>
  const wasRead = (name: string): boolean => known[short(name)] !== undefined
  const versions = new Map(listed.map(({ name, version }) => [short(name), short(version)]))
  // Renaming keeps a file's size and time. They are no proof, because the files of an archive may share both.
  const goneVersions = new Set(
    Object.entries(known).flatMap(([id, version]) => (versions.has(id) ? [] : version)),
  )
  const arrived = names.filter((name) => !wasRead(name))
  warnOfPossibleCopies(
    arrived.filter((name) => !proven.has(name)),
    {
      arrived,
      wasRead,
      seemsRenamed: (name) => goneVersions.has(versions.get(short(name)) ?? ''),
      mayHaveForgotten:
        position !== undefined && (isStrict !== true || Object.keys(known).length >= trackedFilesMax),
    },
    workspace,
  )
}

/** A restore can set the time of a file only to about a microsecond, and the position has a hash of the exact one. */
function isRestored(stats: Listed['stats'], known: string | undefined): boolean {
  if (stats === undefined || known === undefined) return false
  const stepMs = 2 ** -13
  for (let errorMs = -32 * stepMs; errorMs <= 32 * stepMs; errorMs += stepMs)
    if (short(`${stats.size} ${stats.mtimeMs + errorMs}`) === known) return true
  return false
}
