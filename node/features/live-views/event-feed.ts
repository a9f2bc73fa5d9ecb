// Reads one entity's events from a position, without gap or repeat, and waits for new ones.
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { hasTrait } from '../../../runtime/faults/declaration.ts'
import { forgottenName } from '../projections/recorded-event.ts'
import { isOutage } from '../../../runtime/protocol/outage.ts'
import { unlessAborted } from '../../../runtime/time/timeout.ts'
import { commitOf, isForgetting, upToDate, isRewrite } from '../../../runtime/durable/state/replay.ts'
import { revertedEvent } from '../../../runtime/protocol/system-messages.ts'
import type { JournalRecord } from '../../../runtime/contracts/journal.ts'
import type { ChangeMonitor } from './change-monitor.ts'
import type { CommitCodec } from '../../../runtime/contracts/commit.ts'
import type { RecordPage, RecordRequest } from '../../cluster/commit-feed/committed-records.ts'
import type { LiveEntity } from './state-replica.ts'
import type { RecordClient } from './record-client.ts'

const retryMs = 200

export interface FeedEvent {
  readonly event: string
  readonly payload: unknown
  readonly version: number
  readonly atMs: number
  readonly position: string
}

export interface FeedDeps {
  readonly monitor: ChangeMonitor
  readonly records: RecordClient
  readonly codec: CommitCodec
}

export interface FeedRequest {
  readonly entity: LiveEntity
  /** `start`, `now`, a version, or the position of an event. */
  readonly after: unknown
  readonly names: readonly string[]
  readonly signal: AbortSignal
  /** Receives the position that `after` stands for, before the first event. */
  started(position: string): void
  /** Awaited between reading records and yielding their events. */
  confirmed?(): Promise<void>
  /** Called before each retry of a read. */
  stalled(): void
}

/** Clients store positions as `SEQ` or `SEQ.INDEX.TIME`, without the index after a record's last event. */
interface Position {
  readonly seq: number
  /** The last event read of that record. */
  readonly index: number
  /** Shows whether a restored journal has another record under the same number. */
  readonly atMs: number | undefined
}

/** @throws {Fault} `position-invalid` `events-deleted` `event-unknown` `event-failed` `journal-damaged` */
export async function* readEvents(deps: FeedDeps, request: FeedRequest): AsyncGenerator<FeedEvent, never> {
  const { entity, after, signal } = request
  const read = (from: RecordRequest['from']): Promise<RecordPage> => readPatiently(deps, request, from)
  let changed = Promise.withResolvers<void>()
  const unlisten = deps.monitor.listen(entity.path, () => changed.resolve())
  try {
    let at = await startOf(entity.path, after, read)
    for (let isStarted = false; ; isStarted = true) {
      changed = Promise.withResolvers()
      // The last record is read again, which proves that the next one follows it.
      const { lastSeq, records } = await read(at.seq)
      const last = records.find(({ seq, body }) => seq === at.seq && body.byteLength > 0)
      if (lastSeq < at.seq || (last !== undefined && last.atMs !== (at.atMs ?? last.atMs)))
        throw positionInvalid(entity.path, after, 'it is from another history, as after a restore')
      if (!isStarted) request.started(positionText({ ...at, atMs: at.atMs ?? last?.atMs }))
      let isConfirmed = false
      let isJoined = last !== undefined
      for (const record of records) {
        const { seq, kind, atMs, body } = record
        if (seq < at.seq || (seq === at.seq && record !== last)) continue
        // A replica starts with an empty tombstone, and may store a snapshot as a whole record.
        const follows =
          seq === at.seq + 1 &&
          body.byteLength > 0 &&
          (isJoined || kind !== 'whole' || isForgetting(kind, commitOf(deps.codec, record)))
        if (!(record === last || (follows && (isJoined || at.index === Infinity))))
          throw eventsDeleted(entity.path, at.seq)
        const isRead = (record === last && at.index === Infinity) || isRewrite(deps.codec, record)
        const events = isRead
          ? []
          : [...eventsIn(deps.codec, request, record, record === last ? at.index : -1)]
        if (events.length > 0 && !isConfirmed && request.confirmed) {
          await unlessAborted(signal, request.confirmed())
          isConfirmed = true
        }
        yield* events
        at = { seq, index: Infinity, atMs }
        isJoined = true
      }
      if (at.seq >= lastSeq) await unlessAborted(signal, changed.promise)
      else if (!isJoined) throw eventsDeleted(entity.path, at.seq)
    }
  } finally {
    unlisten()
  }
}

async function startOf(
  path: string,
  after: unknown,
  read: (from: RecordRequest['from']) => Promise<RecordPage>,
): Promise<Position> {
  if (after === 'now') return past((await read('last')).lastSeq)
  if (after === 'start') {
    const { records } = await read(0)
    const first = records.find(({ kind }) => kind !== 'end') ?? records.at(-1)
    if (first === undefined) return past(0)
    return past(first.kind === 'commit' ? first.seq - 1 : first.seq)
  }
  const text = typeof after === 'string' || typeof after === 'number' ? String(after) : ''
  const [, seq, index, atMs] = /^(\d{1,11})(?:\.(\d{0,5})\.(\d{1,16}(?:\.\d+)?))?$/.exec(text) ?? []
  if (seq === undefined || (typeof after === 'number' && !Number.isInteger(after)))
    throw positionInvalid(path, after, 'it is not a position')
  if (atMs === undefined) return past(Number(seq))
  return { seq: Number(seq), index: index === '' ? Infinity : Number(index), atMs: Number(atMs) }
}

function positionText({ seq, index, atMs }: Position): string {
  return atMs === undefined ? String(seq) : `${seq}.${index === Infinity ? '' : index}.${atMs}`
}

function past(seq: number): Position {
  return { seq, index: Infinity, atMs: undefined }
}

/** The exposed events of a record, in their current form. */
function* eventsIn(
  codec: CommitCodec,
  { entity, names }: FeedRequest,
  { kind, seq, atMs, body }: JournalRecord,
  afterIndex: number,
): Generator<FeedEvent> {
  const of = { definition: entity.definition, id: entity.path }
  const commit = commitOf(codec, { kind, seq, body })
  const forgets = isForgetting(kind, commit)
  const events = forgets
    ? [[forgottenName] as const]
    : (commit.events ?? []).map((event) => upToDate(of, seq, event))
  for (const [index, current] of events.entries()) {
    if (current === undefined || index <= afterIndex) continue
    const [event, payload] = current
    const position = positionText({ seq, index: index === events.length - 1 ? Infinity : index, atMs })
    if (forgets || event === revertedEvent || names.includes(event))
      yield { event, payload, version: seq, atMs, position }
  }
}

/** Waits through a failover. */
async function readPatiently(
  { records, monitor }: FeedDeps,
  { entity, signal, stalled }: FeedRequest,
  from: RecordRequest['from'],
): Promise<RecordPage> {
  for (;;) {
    try {
      return await unlessAborted(signal, records.read({ path: entity.path, from }))
    } catch (error) {
      const mayPass = Fault.is(error) && hasTrait(error, 'unreached')
      if (signal.aborted || !(mayPass || isOutage(error))) throw error
      stalled()
      await monitor.clock.sleep(retryMs, signal)
    }
  }
}

function positionInvalid(path: string, after: unknown, problem: string): Fault {
  const shown = escapeText(JSON.stringify(after), 60)
  return new Fault('position-invalid', `Cannot read the events of "${path}" after ${shown}: ${problem}`, {
    hint: 'Pass "start", "now", or the position of one of its events.',
  })
}

function eventsDeleted(path: string, seq: number): Fault {
  return new Fault(
    'events-deleted',
    `Cannot read the events of "${path}": some after record ${seq} are deleted`,
    {
      hint: 'Watch the entity for its current state, and read the events after that version.',
    },
  )
}
