// The idempotency keys in an actor's own records. They stay there until they are moved to its `KeyArchive`.
import type { KeyFilter } from './key-filter.ts'
import type { Commit } from '../../contracts/commit.ts'
import type { Fault } from '../../faults/fault.ts'

export type KeyRow = NonNullable<Commit['replies']>[number]

/** Distinguishes a thrown fault from a returned one. */
export type CachedResult = { readonly reply: unknown } | { readonly fault: Fault }

/** The value of a `KeyRow`. Version 0.1.0 stored only the result, or nothing if it had none. */
export type KeyEntry = CachedResult & {
  /** Digest of the actor's path, the caller, the message and the key. */
  readonly id?: string
  /** Digest of the payload. */
  readonly digest?: string
  /** Unix time, or Infinity. */
  readonly expiresMs?: number
  /** Set for a refusal that committed nothing. An ask of a later round is handled again. */
  readonly round?: number
  /** The reply is too large to be repeated in the actor's snapshots, so it is archived with the next key. */
  readonly isLarge?: boolean
  /** A timer deletes it when it expires. Any other expired key stays until the actor stores new ones, or has no state. */
  readonly isBrief?: boolean
  /** The reply is bytes, which are encrypted with this secret of the archive. */
  readonly secretId?: string
}

/** What an actor's archive holds, so that a lookup can skip the rest. */
export interface Archived {
  readonly timed: boolean
  readonly lasting: boolean
  /** When the last of the archived brief keys expires. */
  readonly briefUntilMs?: number
  /** Keys of version 0.1.0, which have no scope. */
  readonly unscoped: boolean
  /** How many of the archived rows also stay in the actor's own records. Default 0. */
  readonly kept?: number
}

/** The row with this key, which no caller can use, records that all earlier rows are in the archive. */
export const archivedKey = ''

export class RecentKeys {
  archived: Archived | undefined = undefined
  /** Set while all rows are in the archive, but no record says so yet. */
  justArchived: Archived | undefined = undefined
  hasLarge = false
  /** Keys that this incarnation has looked up in the archive. */
  lookups = 0
  filter: KeyFilter | undefined = undefined
  /** What the archive has for the ids of waiting asks. Each is removed when its ask starts. */
  prefetched: Map<string, KeyEntry[]> | undefined = undefined
  /** By id, or by key if the row has none. */
  readonly #rows = new Map<string, KeyRow>()

  get size(): number {
    return this.#rows.size
  }

  get(id: string): KeyRow | undefined {
    return this.#rows.get(`\n${id}`)
  }

  getUnscoped(key: string): KeyRow | undefined {
    return this.#rows.get(key)
  }

  rows(): KeyRow[] {
    return [...this.#rows.values()]
  }

  apply(row: KeyRow): void {
    this.justArchived = undefined
    this.hasLarge ||= entryOf(row)?.isLarge === true
    if (row[0] === archivedKey) {
      this.hasLarge = false
      this.archived = row[1] as Archived
      const { kept = 0 } = this.archived
      for (const id of this.#rows.keys()) if (this.#rows.size > kept) this.#rows.delete(id)
      return
    }
    const id = entryOf(row)?.id
    this.#rows.set(id === undefined ? row[0] : `\n${id}`, row)
  }

  /** When the last brief key expires, be it recent or archived; 0 if there is none. */
  get briefUntilMs(): number {
    const entries = this.rows().flatMap((row) => entryOf(row) ?? [])
    const times = entries.map(({ isBrief, expiresMs = 0 }) => (isBrief === true ? expiresMs : 0))
    return Math.max(this.archived?.briefUntilMs ?? 0, ...times)
  }

  /** Forgets what has expired of the brief keys. @returns when the last of the others expires */
  dropBrief(nowMs: number): number | undefined {
    const lastMs = this.briefUntilMs
    if (this.archived !== undefined && (this.archived.briefUntilMs ?? 0) <= nowMs) {
      const { briefUntilMs: _, ...rest } = this.archived
      this.archived = rest.timed || rest.lasting ? rest : undefined
    }
    for (const [id, row] of this.#rows) {
      const { isBrief = false, expiresMs = 0 } = entryOf(row) ?? {}
      if (isBrief && expiresMs <= nowMs) this.#rows.delete(id)
    }
    this.justArchived = undefined
    return lastMs > nowMs ? lastMs : undefined
  }

  /** Forgets what has expired of the timed keys. */
  dropTimed(nowMs: number, isArchiveEmpty: boolean): void {
    if (this.archived !== undefined && isArchiveEmpty) this.archived = { ...this.archived, timed: false }
    for (const [id, row] of this.#rows) if ((timedExpiryOf(row) ?? Infinity) <= nowMs) this.#rows.delete(id)
  }

  /** The rows that rebuild this state from empty. */
  capture(): KeyRow[] {
    return this.archived === undefined ? this.rows() : [[archivedKey, this.archived], ...this.rows()]
  }
}

export function entryOf(row: KeyRow): KeyEntry | undefined {
  return row[1] as KeyEntry | undefined
}

/** When a caller's own key expires. Undefined for brief and lasting keys, and for those of version 0.1.0. */
export function timedExpiryOf(row: KeyRow): number | undefined {
  const { expiresMs, isBrief = false } = entryOf(row) ?? {}
  return isBrief || expiresMs === Infinity ? undefined : expiresMs
}

export function archivedIn(rows: readonly KeyRow[] | undefined): Archived | undefined {
  return rows?.find(([key]) => key === archivedKey)?.[1] as Archived | undefined
}
