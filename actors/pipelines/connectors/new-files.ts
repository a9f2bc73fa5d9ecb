// Chooses the files or objects that earlier runs have not read.
import { hash } from 'node:crypto'
import { Fault } from 'troupe'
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

/** A restore can set the time of a file only to about a microsecond, and the position has a hash of the exact one. */
function isRestored(stats: Listed['stats'], known: string | undefined): boolean {
  if (stats === undefined || known === undefined) return false
  const stepMs = 2 ** -13
  for (let errorMs = -32 * stepMs; errorMs <= 32 * stepMs; errorMs += stepMs)
    if (short(`${stats.size} ${stats.mtimeMs + errorMs}`) === known) return true
  return false
}
