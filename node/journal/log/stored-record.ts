// Stored records, and damage found in the log.
import type { JournalRecord } from '../../../runtime/contracts/journal.ts'

/** The body is a view into a larger immutable buffer; copy it to avoid retaining that buffer. */
export interface StoredRecord extends JournalRecord {
  readonly keepFrom: number | undefined
  readonly wakeMs: number | undefined
}

/** An obsolete snapshot without a body, which only carries an actor's retention bound or wake time in the log. */
export function placeholder(
  id: string,
  { epoch, atMs }: Pick<JournalRecord, 'epoch' | 'atMs'>,
): Omit<JournalRecord, 'position'> {
  return { id, seq: 1, kind: 'snapshot', epoch, atMs, tags: [], body: new Uint8Array(0) }
}

export function isPlaceholder(record: JournalRecord): boolean {
  return record.kind === 'snapshot' && record.seq === 1 && record.body.byteLength === 0
}

/** An unreadable byte range and the positions [fromPosition, toPosition) that it may have held. */
export interface LogHole {
  readonly file: string
  readonly offset: number
  readonly bytes: number
  readonly fromPosition: number
  readonly toPosition: number
}

/** What the opening of a log found. */
export interface LogFindings {
  /** Unacknowledged bytes truncated after the last complete frame. */
  readonly tornBytes: number
  /** The log ends before the replay position, so an unknown amount is missing. */
  readonly isShort?: true
  readonly tornFile?: string
  readonly holes: readonly LogHole[]
}
