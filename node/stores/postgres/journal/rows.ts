// Converts between the journal's values and the rows of its tables.
import type { JournalHead, JournalRecord } from '../../../../runtime/contracts/journal.ts'

export interface HeadRow {
  readonly id: string
  readonly epoch: number
  /** Rises with each batch, so that a retried batch is stored once. */
  version: number
  firstSeq: number
  seq: number
  snapshotSeq: number
  endSeq: number
  atMs: number
  wakeMs: number
}

export type RecordRow = Omit<JournalRecord, 'tags'> & { readonly tags: readonly string[] | null }

export const headColumns = `id, epoch, version, first_seq as "firstSeq", seq, snapshot_seq as "snapshotSeq",
  end_seq as "endSeq", at_ms as "atMs", wake_ms as "wakeMs"`

export const recordColumns = 'position, id, seq, epoch, kind, at_ms as "atMs", tags, body'

export function headOf({ version: _version, endSeq, ...head }: HeadRow): JournalHead {
  return { ...head, isEnded: endSeq === head.seq }
}

/** Copies the body out of the driver's buffer pool. */
export function recordOf({ position, id, seq, epoch, kind, atMs, tags, body }: RecordRow): JournalRecord {
  const decoded = (tags ?? []).map((tag) => JSON.parse(`"${tag}"`) as string)
  return { position, id, seq, epoch, kind, atMs, tags: decoded, body: new Uint8Array(body) }
}

/** PostgreSQL rejects NUL and lone surrogates, which would fail the batch for every actor in it. */
export function escapeTag(tag: string): string {
  return JSON.stringify(tag).slice(1, -1)
}

export function encodeTags(tags: readonly string[]): string | null {
  return tags.length === 0 ? null : JSON.stringify(tags.map(escapeTag))
}
