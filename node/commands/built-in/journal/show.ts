// journal show: decodes one actor's records.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { escapeText } from '../../../../runtime/faults/escape.ts'
import { journalAccess } from './journal-access.ts'
import { dateText } from '../../framework/date-text.ts'
import { count, option, path } from '../../framework/parameters.ts'
import { recordsOf } from '../../../../runtime/durable/state/records-of.ts'
import { commitEntries } from './record-view.ts'
import { defineCommand } from '../../framework/define.ts'
import type { JournalRecord, RecordKind } from '../../../../runtime/contracts/journal.ts'
import type { CommitCodec } from '../../../../runtime/contracts/commit.ts'
import type { JournalAdminContext } from '../../../journal/maintenance/admin-context.ts'
import type { NumberBounds } from '../../framework/parameters.ts'
import type { RecordEntry } from './record-view.ts'
import type { Command } from '../../framework/define.ts'
import type { CommandContext } from '../../framework/context.ts'

export const seqBounds: NumberBounds = { min: 1, max: Number.MAX_SAFE_INTEGER }

export interface JournalShowInput {
  readonly actor: string
  readonly from: number | undefined
  readonly to: number | undefined
  readonly limit: number | undefined
}

/** One record. */
export interface ShownRecord {
  readonly seq: number
  readonly at: string
  readonly kind: RecordKind
  readonly epoch: number
  /** Its place in the whole journal. */
  readonly position: number
  readonly tags: readonly string[]
  readonly bytes: number
  readonly says: readonly RecordEntry[]
}

export const journalShow: Command<JournalShowInput, ShownRecord> = defineCommand({
  name: 'journal show',
  summary: "Show an actor's journal records: events, states, timers, reliable messages and replies.",
  details: 'Large payloads are truncated and marked $cut; "journal export" writes them in full.',
  risk: 'low',
  role: 'view',
  answers: 'stream',
  parameters: {
    actor: path('actor path'),
    from: option(count('first sequence number', seqBounds)),
    to: option(count('last sequence number', seqBounds)),
    limit: option(count('maximum number of records', { min: 1, max: 1_000_000 })),
  },
  examples: ['journal show bank/ada', 'journal show bank/ada --from 100 --limit 20'],
  subject: ({ actor }) => actor,
  view: async () => (await import('./show.view.ts')).journalShowView,
  run: (input, { node, ...context }) =>
    showRecords(journalAccess(node, `show the records of "${escapeText(input.actor, 120)}"`), input, context),
})

/**
 * Also used offline.
 * @throws {Fault} `record-unknown`
 */
export async function* showRecords(
  journalAdmin: JournalAdminContext,
  { actor, from = 1, to = Infinity, limit = Infinity }: JournalShowInput,
  { signal }: Pick<CommandContext, 'signal'>,
): AsyncGenerator<ShownRecord, void, void> {
  let shown = 0
  for await (const record of recordsOf(journalAdmin.journal, actor, from)) {
    if (shown === limit || record.seq > to || signal.aborted) return
    yield shownOf(record, journalAdmin.codec)
    shown++
  }
  if (shown === 0) throw await recordUnknown(journalAdmin, actor, from)
}

export async function recordUnknown(
  { journal }: Pick<JournalAdminContext, 'journal'>,
  id: string,
  from: number,
): Promise<Fault> {
  const shown = escapeText(id, 120)
  const [first] = await journal.read(id, 1, 1)
  if (first === undefined) {
    return new Fault('record-unknown', `Cannot read the records of "${shown}": the journal has none`, {
      hint: 'List the actors that have records with "journal ls".',
    })
  }
  return new Fault('record-unknown', `Cannot read the records of "${shown}" from ${from}: out of range`, {
    hint: 'Check the available sequence numbers with "journal ls".',
  })
}

function shownOf(record: JournalRecord, codec: CommitCodec): ShownRecord {
  const { seq, atMs, kind, epoch, position, tags, body } = record
  return {
    seq,
    at: dateText(atMs),
    kind,
    epoch,
    position,
    tags,
    bytes: body.byteLength,
    says: body.byteLength === 0 ? [] : decodeEntries(body, codec),
  }
}

function decodeEntries(body: Uint8Array, codec: CommitCodec): RecordEntry[] {
  try {
    return commitEntries(codec.decode(body))
  } catch (error) {
    if (Fault.is(error)) return [{ what: 'unreadable', reason: error.message }]
    throw error
  }
}
