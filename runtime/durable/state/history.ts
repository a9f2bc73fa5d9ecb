// Implements `self.history`: pages through an actor's stored events, newest first.
import { numberingSpan } from '../../contracts/journal.ts'
import { Fault } from '../../faults/fault.ts'
import { recordsOf } from './records-of.ts'
import { commitOf, isForgetting, upToDate } from './replay.ts'
import { payloadForReader } from './shared-objects.ts'
import type { HistoryOptions, HistoryPage } from '../../definitions/actor.ts'
import type { Journal, JournalRecord } from '../../contracts/journal.ts'
import type { DurableContext } from '../durable-context.ts'
import type { ReplayOf } from './replay.ts'

/** Events in one page of `self.history`. */
export const historyEventsMax = 1_000
const pageEvents = 100
const recordsAtOnce = 60

type Events = Record<string, unknown>

/** @throws {Fault} `filter-invalid` `position-invalid` `event-unknown`, and those of `Journal.read` */
export async function readHistory(
  of: ReplayOf,
  durable: DurableContext,
  options: HistoryOptions<Events>,
): Promise<HistoryPage<Events>> {
  const { limit = pageEvents, events: names } = checked(of, options)
  const before = positionOf(of, options.before)
  const { journal, codec } = durable.durability
  await durable.gate?.opened()
  const offset = durable.seq - (durable.seq % numberingSpan)
  const events: HistoryPage<Events>['events'][number][] = []
  for await (const record of backwards(journal, of.id, Math.min(durable.seq, offset + before.seq))) {
    const commit = commitOf(codec, record)
    // What an actor has forgotten stays in the journal until it is compacted.
    if (isForgetting(record.kind, commit)) break
    const seq = record.seq - offset
    const stored = (commit.events ?? []).slice(0, seq === before.seq ? before.index : undefined)
    for (const [index, event] of [...stored.entries()].toReversed()) {
      const [name, payload] = upToDate(of, seq, [event[0], payloadForReader(event), event[2]]) ?? []
      if (name === undefined || names?.includes(name) === false) continue
      if (events.length === limit) return { events, next: events.at(-1)?.position ?? null }
      events.push({ name, payload, atMs: record.atMs, position: `${seq}.${index}` })
    }
  }
  return { events, next: null }
}

async function* backwards(journal: Journal, id: string, lastSeq: number): AsyncGenerator<JournalRecord> {
  const { firstSeq = Infinity } = (await journal.head(id)) ?? {}
  for (let to = lastSeq; to >= firstSeq; to -= recordsAtOnce) {
    const page: JournalRecord[] = []
    for await (const record of recordsOf(journal, id, Math.max(firstSeq, to - recordsAtOnce + 1))) {
      if (record.seq > to) break
      if (record.kind !== 'snapshot') page.push(record)
    }
    if (page.length === 0) return
    yield* page.toReversed()
  }
}

function checked({ id, definition }: ReplayOf, options: HistoryOptions<Events>): HistoryOptions<Events> {
  const { limit = pageEvents, events = [] } = options
  const refuse = (problem: string): never => {
    throw new Fault('filter-invalid', `Cannot read the history of "${id}": ${problem}`, {
      hint: `The options are before, limit and events. The events are: ${[...definition.events.keys()].join(', ')}.`,
    })
  }
  const unknown = Object.keys(options).find((name) => !['before', 'limit', 'events'].includes(name))
  if (unknown !== undefined) refuse(`there is no option "${unknown}"`)
  if (!Number.isInteger(limit) || limit < 1 || limit > historyEventsMax)
    refuse(`limit is not a whole number from 1 to ${historyEventsMax}`)
  if (!Array.isArray(events) || !events.every((name: string) => definition.events.has(name)))
    refuse('events is not a list of its event names')
  return options
}

function positionOf({ id }: ReplayOf, before: unknown): { readonly seq: number; readonly index: number } {
  if (before === undefined || before === null) return { seq: Infinity, index: 0 }
  const [, seq, index] = /^(\d{1,11})\.(\d{1,5})$/.exec(typeof before === 'string' ? before : '') ?? []
  if (seq !== undefined) return { seq: Number(seq), index: Number(index) }
  throw new Fault('position-invalid', `Cannot read the history of "${id}": before is not a position`, {
    hint: 'Pass the "next" of the previous page, or the position of an event.',
  })
}
