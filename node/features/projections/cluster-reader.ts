// Reads each record of a cluster once. Every journal reports which actors changed; records come only from their owner.
import { eventsUnavailable, serveEvents, eventsCall } from '../../cluster/commit-feed/cluster-server.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { isOutage } from '../../../runtime/protocol/outage.ts'
import { isReadable, ownerOf, reportingMembers } from '../../cluster/commit-feed/committed-records.ts'
import { isForgetting, isRewrite, commitOf } from '../../../runtime/durable/state/replay.ts'
import { isKeyStream } from '../../../runtime/durable/keys/key-archive.ts'
import type { CommitCodec } from '../../../runtime/contracts/commit.ts'
import type { ActorSeq, EventCluster } from '../../cluster/commit-feed/committed-records.ts'
import type {
  ActorRecords,
  Changes,
  ScanCursor,
  EventsRequest,
} from '../../cluster/commit-feed/cluster-server.ts'
import type { CompiledFilter } from './event-filter.ts'
import type { FeedPage, JournalRecord } from '../../../runtime/contracts/journal.ts'
import type { JournalReaderContext, RecordReader } from '../../cluster/commit-feed/journal-reader.ts'

const pollMs = 250
/** A checkpoint with more cursors may be near its size limit. Its deleted actors are found before any new one. */
const manyCursors = 10_000
const cursorsPerRequest = 256
/** Outage after which a finite cluster-wide event stream fails and a live one logs a warning. */
export const eventOutageMsMax = 60_000

export interface ClusterReaderContext extends JournalReaderContext {
  /** Undefined on a standalone node. */
  cluster?(): EventCluster | undefined
  readonly codec: CommitCodec
}

export interface ClusterReaderOptions {
  readonly filter: CompiledFilter
  readonly isLive: boolean
  /** Each actor's record to resume at. It is read again, because it may be partly processed. */
  readonly actors?: ReadonlyMap<string, readonly [seq: number, index: number]>
  /** The position to give to the first record; default 1. */
  readonly position?: number
  /** Has the last record read of the actors that were passed to `forget`. */
  readonly archive?: { readonly isWritable: boolean; find(actor: string): Promise<number> }
}

type Pages = AsyncGenerator<FeedPage, void, void>

/** A shared journal has every node's records in one order, so one position replaces the cursor of each actor. */
export function prefersPositions({ journal }: ClusterReaderContext): boolean {
  return journal.isShared === true
}

/** For a single sequential consumer. */
export class ClusterReader implements RecordReader {
  isClosed = false
  /** Records that were discovered and not yet read. */
  lag = 0
  /** Whether records were deleted before they could be read. */
  isTruncated = false
  /** With an archive: the actors whose state is deleted, each with its last record read. */
  readonly deleted: Map<string, number> = new Map()
  readonly #context: ClusterReaderContext
  readonly #options: ClusterReaderOptions
  /** The last sequence number read, by actor. */
  readonly #read = new Map<string, number>()
  /** By member number, which changes when a node restarts. */
  readonly #cursors = new Map<number, ScanCursor>()
  readonly #pages: Pages = this.#run()
  readonly #waiters = new Set<(isCaughtUp: boolean) => void>()
  /** Actors whose next record was read before, and is read again. */
  readonly #resumed = new Set<string>()
  #position: number
  #hasScanned = false
  #endPause: () => void = () => {}
  #endRequest: () => void = () => {}

  constructor(context: ClusterReaderContext, options: ClusterReaderOptions) {
    this.#context = context
    this.#options = options
    this.#position = options.position ?? 1
    for (const [id, [seq]] of options.actors ?? []) {
      this.#read.set(id, seq - 1)
      this.#resumed.add(id)
    }
  }

  /** Call between two pages, once these actors are in the archive. */
  forget(actors: Iterable<string>): void {
    for (const actor of actors) {
      this.#read.delete(actor)
      this.deleted.delete(actor)
    }
  }

  /** @throws {Fault} `events-unavailable` `call-forbidden`, and those of the journals */
  async page(): Promise<FeedPage | undefined> {
    if (this.isClosed) return undefined
    const next = await this.#pages.next()
    return next.done === true ? undefined : next.value
  }

  /** Resolves once the consumer has processed everything acknowledged so far; false if the reader closes first. */
  caughtUp(): Promise<boolean> {
    if (this.isClosed) return Promise.resolve(false)
    this.wake()
    return new Promise((resolve) => void this.#waiters.add(resolve))
  }

  /** An actor's committed records from a number on, apart from the pages. Waits for an owner like `page`. */
  async *recordsFrom(id: string, from: number): AsyncGenerator<JournalRecord, void, void> {
    let outageSinceMs: number | undefined
    for (let seq = from - 1; ;) {
      let records: readonly JournalRecord[]
      try {
        const cluster = this.#cluster
        const source = cluster && (ownerOf(cluster, id) ?? cluster.member)
        if (source === 0) throw eventsUnavailable(`"${id}" has no owner`)
        records = ((await this.#request(source ?? 0, { read: [[id, seq]] })) as ActorRecords)[0] ?? []
      } catch (error) {
        if (this.isClosed) return
        outageSinceMs = this.#failed(error, outageSinceMs ?? this.#context.clock.now())
        await this.#pause()
        continue
      }
      if (records.length === 0) return
      yield* records
      seq = records.at(-1)?.seq ?? seq
    }
  }

  wake(): void {
    this.#endPause()
  }

  close(): void {
    this.isClosed = true
    this.#endPause()
    this.#endRequest()
    for (const resolve of this.#waiters) resolve(false)
    this.#waiters.clear()
  }

  /** Undefined if this node's journal has all records. */
  get #cluster(): EventCluster | undefined {
    return this.#context.journal.isShared === true ? undefined : this.#context.cluster?.()
  }

  async *#run(): Pages {
    const { clock } = this.#context
    let outageSinceMs: number | undefined
    while (!this.isClosed) {
      try {
        yield* this.#scanAll()
        if (!this.#options.isLive) return
        this.#hasScanned = true
        outageSinceMs = undefined
      } catch (error) {
        outageSinceMs = this.#failed(error, outageSinceMs ?? clock.now())
      }
      // An empty page lets a projection write a checkpoint that is due.
      yield { records: [], next: this.#position }
      if (this.#waiters.size === 0 || outageSinceMs !== undefined) await this.#pause()
    }
  }

  /** Rethrows unless the scan should be retried. Returns the time from which to measure the outage. */
  #failed(error: unknown, sinceMs: number): number {
    if (!mayPass(error)) throw error
    const nowMs = this.#context.clock.now()
    if (this.isClosed || nowMs - sinceMs < eventOutageMsMax) return sinceMs
    const fault = error.code === 'events-unavailable' ? error : eventsUnavailable(error.message)
    if (!this.#options.isLive) throw fault
    this.#context.warn?.(fault.message)
    return nowMs
  }

  async *#scanAll(): Pages {
    const waiters = [...this.#waiters]
    if (this.#context.journal.refreshTip !== undefined) await this.#context.journal.refreshTip()
    const cluster = this.#cluster
    const view = cluster?.facts.view
    const members = cluster === undefined ? [0] : reportingMembers(cluster)
    for (const member of this.#cursors.keys()) if (!members.includes(member)) this.#cursors.delete(member)
    if (!this.#hasScanned && this.#resumed.size > manyCursors) yield* this.#fetchResumed()
    for (const member of members) yield* this.#scan(member)
    if (cluster !== undefined) checkComplete(cluster, view)
    for (const resolve of waiters) {
      this.#waiters.delete(resolve)
      resolve(true)
    }
  }

  async *#fetchResumed(): Pages {
    const cluster = this.#cluster
    const ids = [...this.#resumed]
    for (let from = 0; from < ids.length; from += cursorsPerRequest) {
      const owned = ids
        .slice(from, from + cursorsPerRequest)
        .filter((id) => cluster === undefined || ownerOf(cluster, id) !== undefined)
      yield* this.#fetch(
        0,
        owned.map((id) => [id, (this.#read.get(id) ?? 0) + 1]),
      )
    }
  }

  /** Reads what one member knows of, up to its tip at the start. The cursor advances only after the records are read. */
  async *#scan(member: number): Pages {
    let end: number | undefined
    for (;;) {
      const request = { cursor: this.#cursors.get(member) ?? null, isLive: this.#options.isLive }
      const { actors, cursor, tip } = (await this.#request(member, request)) as Changes
      end ??= tip
      yield* this.#fetch(
        member,
        actors.filter(([id]) => !isKeyStream(id) && this.#options.filter.matches({ id, kind: 'commit' })),
      )
      this.#cursors.set(member, cursor)
      if (cursor.after === undefined && cursor.position >= end) return
    }
  }

  async *#fetch(reporter: number, actors: readonly ActorSeq[]): Pages {
    const cluster = this.#cluster
    const sourceOf = (id: string): number => (cluster && ownerOf(cluster, id)) ?? reporter
    const seqs = await this.#lastReadOf(actors)
    const lastRead = (id: string): number => seqs.get(id) ?? 0
    // The owner has no such record: the reported one was never acknowledged.
    const exhausted = new Set<string>()
    // A reader does not get what was deleted before it began.
    const isLive = this.#options.isLive && this.#hasScanned
    for (;;) {
      const behind = actors.filter(([id, seq]) => seq > lastRead(id) && !exhausted.has(id))
      this.lag = behind.reduce((sum, [id, seq]) => sum + seq - lastRead(id), 0)
      const first = behind[0]?.[0]
      if (first === undefined) return
      const source = sourceOf(first)
      if (cluster !== undefined && source === 0) throw eventsUnavailable(`"${first}" has no owner`)
      const read = behind
        .filter(([id]) => sourceOf(id) === source)
        .map(([id]): ActorSeq => [id, lastRead(id)])
      const lists = (await this.#request(source, { read, isLive })) as ActorRecords
      for (const [index, [id]] of read.entries()) if (lists[index]?.length === 0) exhausted.add(id)
      yield this.#toPage(lists.flat(), seqs)
    }
  }

  async #lastReadOf(actors: readonly ActorSeq[]): Promise<Map<string, number>> {
    const found = actors.map(
      async ([id]) => [id, this.#read.get(id) ?? (await this.#options.archive?.find(id)) ?? 0] as const,
    )
    return new Map(await Promise.all(found))
  }

  /** @param seqs each actor's last record read, which this advances */
  #toPage(read: readonly JournalRecord[], seqs: Map<string, number>): FeedPage {
    const { tags } = this.#options.filter
    const records: JournalRecord[] = []
    for (const record of read) {
      const { id, seq } = record
      const missed = seq - 1 - (seqs.get(id) ?? 0)
      const wasRead = this.#resumed.delete(id) ? 1 : 0
      this.#noteDeletion(record, !this.#read.has(id) && seqs.get(id) !== 0)
      this.#read.set(id, seq)
      seqs.set(id, seq)
      if (missed <= wasRead && isRewrite(this.#context.codec, record)) continue
      if (missed > 0) this.#noteGap(record)
      if (tags?.some((tag) => record.tags.includes(tag)) === false) continue
      records.push({ ...record, position: this.#position++ })
    }
    return { records, next: this.#position }
  }

  #noteDeletion(record: JournalRecord, isArchived: boolean): void {
    const { id, seq, kind } = record
    const wasDeleted = this.deleted.delete(id) || isArchived
    if (
      this.#options.archive?.isWritable !== true ||
      kind === 'snapshot' ||
      (kind === 'commit' && !wasDeleted)
    )
      return
    try {
      const { state, events, patch } = commitOf(this.#context.codec, record)
      if ((state ?? events ?? patch) === undefined) this.deleted.set(id, seq)
    } catch {
      // The consumer's policy decides about an unreadable record.
    }
  }

  /** Saved states replace each other, so a gap before one is no loss. */
  #noteGap({ id, kind, body }: JournalRecord): void {
    if (this.isTruncated || this.#options.filter.statesOf !== undefined) return
    if (kind !== 'commit' && !isForgetting(kind, this.#context.codec.decode(body))) return
    this.isTruncated = true
    this.#context.warn?.(
      `A reader of the cluster's events is truncated: records of "${id}" were deleted before it read them.`,
    )
  }

  async #request(member: number, request: EventsRequest): Promise<Changes | ActorRecords> {
    const { clock, journal } = this.#context
    // Yield to the event loop, since a journal may respond without I/O.
    await new Promise<void>((resolve) => clock.later(resolve))
    if (this.isClosed) throw eventsUnavailable('the reader is closed')
    const cluster = this.#cluster
    const response =
      cluster === undefined
        ? serveEvents(journal, cluster, request, clock)
        : cluster.calls.ask(member, eventsCall, request)
    return await new Promise((resolve, reject) => {
      this.#endRequest = () => reject(eventsUnavailable('the reader is closed'))
      response.then(resolve, reject)
    })
  }

  async #pause(): Promise<void> {
    const { clock } = this.#context
    const { promise, resolve } = Promise.withResolvers<void>()
    const alarm = clock.alarm(clock.now() + pollMs, resolve)
    this.#endPause = resolve
    await promise
    alarm.cancel()
  }
}

/** Throws if a scan of the members may have missed records. */
function checkComplete({ facts, mayAct }: EventCluster, view: number | undefined): void {
  if (!mayAct) throw eventsUnavailable('this node has no quorum')
  if (facts.view !== view) throw eventsUnavailable('the membership is changing')
  const root = [...facts.homesOf(0)].find(({ onLoss }) => onLoss === 'follow')
  if (root !== undefined) throw eventsUnavailable(`"${root.top}" has no owner`)
  const shard = facts.shards().find((one) => !isReadable(facts, one))
  if (shard !== undefined) throw eventsUnavailable(`shard ${shard.shard} has no owner with all its records`)
}

function mayPass(error: unknown): error is Fault {
  return isOutage(error) || (Fault.is(error) && error.code === 'events-unavailable')
}
