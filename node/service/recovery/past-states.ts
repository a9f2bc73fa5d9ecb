// Rebuilds the states that entities had at a time: from the journal, or else from the continuous backup.
import { rebuildState } from '../../../runtime/durable/state/replay.ts'
import { download } from '../../backup/continuous/download.ts'
import { PastRecords } from '../../backup/continuous/past-records.ts'
import { journalAccess } from '../../commands/journal/journal-access.ts'
import { ChangeMonitor } from '../../live/change-monitor.ts'
import { RecordClient } from '../../live/record-client.ts'
import type { JournalRecord } from '../../../runtime/contracts/journal.ts'
import type { StoredActor } from '../../../runtime/durable/state/replay.ts'
import type { RecordPage, RecordRequest } from '../../projections/committed-records.ts'
import type { Recovery } from './recovery.ts'

/** A cut gets its time only after the nodes have resumed, so one that is less late may lack a write. */
const cutMarginMs = 2_000

type Read = (request: RecordRequest) => Promise<RecordPage | undefined>

/** A time or a record number. Without either, the present. */
export interface Moment {
  readonly atMs?: number
  readonly seq?: number
}

export interface PastState {
  readonly state: unknown
  readonly seq: number
}

interface OpenCut {
  /** The last cut up to the time. */
  readonly previousMs: number
  readonly erased: readonly string[]
  readonly records: PastRecords
}

export class PastStates implements AsyncDisposable {
  readonly #recovery: Recovery
  readonly #path: string
  readonly #moment: Moment
  readonly #live: Read
  readonly #cleanup = new AsyncDisposableStack()
  #cut: Promise<OpenCut | undefined> | undefined

  /** @param path an entity, or an entity type */
  constructor(recovery: Recovery, path: string, moment: Moment) {
    const records = new RecordClient(recovery.node, new ChangeMonitor(recovery.node))
    this.#recovery = recovery
    this.#path = path
    this.#moment = moment
    this.#live = (request) => records.read(request)
  }

  current(actor: StoredActor): Promise<PastState | undefined> {
    return this.#rebuild(actor, {})
  }

  /** Undefined if that state is no longer kept. */
  async earlier(actor: StoredActor): Promise<PastState | undefined> {
    const kept = await this.#rebuild(actor, this.#moment)
    if (kept !== undefined) return kept
    const cut = await (this.#cut ??= this.#openCut())
    if (cut === undefined || cut.erased.includes(actor.id)) return undefined
    const records = await cut.records.of(actor.id)
    return records && (await this.#replay(actor, async () => records))
  }

  /** The last time before the requested one of which the backup has all states, unless the actor is erased. */
  async nearestTime(id: string): Promise<string | undefined> {
    const cut = await this.#cut
    if (cut === undefined || cut.erased.includes(id) || cut.previousMs === this.#moment.atMs) return undefined
    return new Date(cut.previousMs).toISOString()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cleanup.disposeAsync()
  }

  async #rebuild(actor: StoredActor, moment: Moment): Promise<PastState | undefined> {
    const recent = await recordsUpTo(this.#live, { path: actor.id, from: 'snapshot' }, moment)
    const all = (): Promise<JournalRecord[] | undefined> =>
      recordsUpTo(this.#live, { path: actor.id, from: 0 }, moment)
    const records = recent ?? (await all())
    if (records === undefined) return undefined
    const past = await this.#replay(
      actor,
      async (from) => (from === 'start' ? await all() : undefined) ?? records,
    )
    return past.seq === (moment.seq ?? past.seq) ? past : undefined
  }

  #replay(actor: StoredActor, read: (from: string) => Promise<JournalRecord[]>): Promise<PastState> {
    const { codec } = journalAccess(this.#recovery.node, 'revert')
    return rebuildState(actor, codec, async (from, take) => {
      for (const record of await read(from)) take(record)
    })
  }

  async #openCut(): Promise<OpenCut | undefined> {
    const { atMs } = this.#moment
    const { backup, node } = this.#recovery
    if (atMs === undefined || backup === undefined) return undefined
    const archive = await backup.archive()
    const times = await archive.cutTimes()
    const previousMs = times.findLast((time) => time <= atMs)
    if (previousMs === undefined) return undefined
    const cutMs = times.find((time) => time === atMs || time >= atMs + cutMarginMs) ?? (await backup.cutNow())
    if (cutMs < atMs) return undefined
    const { clock } = node.runtime.host
    const { journals } = this.#cleanup.use(await download(archive, { atMs: cutMs, clock, keepsErased: true }))
    const records = this.#cleanup.use(new PastRecords(this.#path, previousMs === atMs ? Infinity : atMs))
    for (const [name, folder] of journals) await records.add(name, folder, clock)
    return { previousMs, records, erased: await archive.erasedSince(await archive.cut(previousMs)) }
  }
}

/** Undefined unless they begin with the actor's first record or with a whole state. */
async function recordsUpTo(
  read: Read,
  { path, from }: RecordRequest,
  { atMs = Infinity, seq = Infinity }: Moment,
): Promise<JournalRecord[] | undefined> {
  const isEarly = (record: JournalRecord): boolean => Math.floor(record.atMs) <= atMs && record.seq <= seq
  const { records: page = [], lastSeq = 0 } = (await read({ path, from })) ?? {}
  const records = [...page]
  // A replica begins with an empty tombstone, which is no part of the actor's history.
  if (records.length > 1 && records[0]?.body.byteLength === 0) records.shift()
  const [first] = records
  if (first === undefined) return lastSeq === 0 ? [] : undefined
  const isBase = first.kind !== 'commit' && isEarly(first)
  if (!isBase && (first.seq !== 1 || first.kind === 'snapshot')) return undefined
  for (let last = records.at(-1); last !== undefined && last.seq < lastSeq && isEarly(last);) {
    const { records: more = [] } = (await read({ path, from: last.seq + 1 })) ?? {}
    if (more[0]?.seq !== last.seq + 1) return undefined
    records.push(...more)
    last = more.at(-1)
  }
  const end = records.findIndex((record) => !isEarly(record))
  if (end < 0) return records
  // A deleted record could be the last one before that time.
  return records[end]?.seq === first.seq + end ? records.slice(0, end) : undefined
}
