// The store's small tables. They are kept among the settings, so that a node of an earlier release can replay them.
import type { UsualFailures } from '../analyze/service-errors.ts'
import type { Guard } from 'troupe'
import type { Silence } from '../alerts/silences.ts'
import type { StoredBaseline } from '../analyze/baseline.ts'

/** Its payload is in the entity `healing-message` of the same ID. */
export interface SetAsideMessage {
  readonly actor: string
  readonly name: string
  readonly sender: string | null
  readonly atMs: number
}

export interface Records {
  readonly silence: Silence
  readonly guard: Guard
  readonly baseline: StoredBaseline
  readonly forecast: readonly (readonly [matrix: string, weights: readonly number[]])[]
  readonly failures: UsualFailures
  /** By node name. The cluster does not keep the kind of a member that it has lost. */
  readonly untrusted: true
  /** By the ID of a member's proposal: hashes of the alert targets that know it to be open. */
  readonly proposal: readonly string[]
  readonly message: SetAsideMessage
  /** A removed message's payload stays in the journal's files until a compaction, so an erasure must still find it. */
  readonly removed: Pick<SetAsideMessage, 'actor'>
}

export type Table = keyof Records

/** The number is the version of the records' format. */
const prefix = '$healing/1 '

export function recordKey(table: Table, name: string): string {
  return `${prefix}${table} ${name}`
}

export function isRecordKey(key: string): boolean {
  return key.startsWith('$healing/')
}

export function tableOf(key: string): string | undefined {
  return key.startsWith(prefix) ? key.split(' ')[1] : undefined
}

export function recordsOf<T extends Table>(
  settings: ReadonlyMap<string, unknown>,
  table: T,
): Map<string, Records[T]> {
  const start = recordKey(table, '')
  const records = new Map<string, Records[T]>()
  for (const [key, value] of settings)
    if (key.startsWith(start)) records.set(key.slice(start.length), value as Records[T])
  return records
}
