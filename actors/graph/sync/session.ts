// One connection: sends a peer the entries that it lacks, in log order, with one batch in flight.
import { pack } from 'msgpackr'
import { Mutex } from 'troupe'
import { baseOf } from '../store/feed-names.ts'
import { graphFrameEntriesMax, parseFrame } from './protocol.ts'
import type { ChunkRequest, ChunkResponse } from '../attachments/chunk-store.ts'
import type { FeedLog } from '../store/feed-log.ts'
import type { Channel, Frame } from './protocol.ts'

const responseMs = 120_000
const nextBatchMs = 30_000
const batchLimits = { bytes: 262_144, count: graphFrameEntriesMax }

export class Session {
  readonly peer: string
  readonly openedAtMs: number = Date.now()
  /** For each feed that the peer wants, the last entry that it has or was sent. */
  heads: Map<string, number> = new Map()
  /** The devices that the peer, a relay, is connected to. */
  online: readonly string[] = []
  readonly #channel: Channel
  readonly #log: FeedLog
  /** Responses arrive in the order of their requests. */
  readonly #waiting: ((response?: ChunkResponse) => void)[] = []
  readonly #writing = new Mutex()
  #isAwaitingAck = false
  #isClosed = false
  #nextBatchDueAtMs = 0

  constructor(channel: Channel, log: FeedLog) {
    this.peer = channel.peer
    this.#channel = channel
    this.#log = log
  }

  /** Whether the peer has announced further entries, and they are not overdue. */
  get isReceiving(): boolean {
    return performance.now() < this.#nextBatchDueAtMs
  }

  /** Resolves when the connection ends, and rejects on an invalid frame. */
  async run(handle: (frame: Frame) => void): Promise<void> {
    for (;;) {
      const bytes = await this.#channel.read().catch(() => undefined)
      if (bytes === undefined || this.#isClosed) return
      const frame = parseFrame(bytes)
      if (frame.kind === 'ack') this.#isAwaitingAck = false
      if (frame.kind === 'want') this.heads = new Map(frame.heads)
      if (frame.kind === 'chunk-response') this.#waiting.shift()?.(frame)
      if (frame.kind === 'entries')
        this.#nextBatchDueAtMs = frame.hasMore ? performance.now() + nextBatchMs : 0
      handle(frame)
      if (frame.kind !== 'entries') continue
      for (const { feed, sequence } of frame.entries)
        if (sequence > (this.#headOf(feed) ?? Infinity)) this.heads.set(feed, sequence)
      this.send({ kind: 'ack' })
    }
  }

  send(frame: Frame): void {
    const bytes = Buffer.from(pack(frame))
    void this.#writing.run(() => this.#channel.write(bytes).catch(() => this.close()))
  }

  /** Resolves to undefined if the connection ends first. */
  async ask(request: ChunkRequest): Promise<ChunkResponse | undefined> {
    if (this.#isClosed) return undefined
    const timer = setTimeout(() => this.close(), responseMs).unref()
    try {
      this.send({ kind: 'chunk-request', ...request })
      return await new Promise((resolve) => this.#waiting.push(resolve))
    } finally {
      clearTimeout(timer)
    }
  }

  /** Requests feeds with all of their continuations. */
  want(bases: Iterable<string>, token: string = ''): void {
    const feeds = [...bases].flatMap((base) => this.#log.feedsOf(base))
    this.send({
      kind: 'want',
      heads: feeds.map((feed) => [feed, this.#log.head(feed)]),
      token,
      mergesWords: true,
      hasChunks: true,
    })
  }

  /** Sends the next batch from the feeds that the peer may read. Returns its size in bytes. */
  push(readable: Iterable<string>): number {
    if (this.#isAwaitingAck) return 0
    const feeds = [...readable]
      .filter((base) => this.heads.has(base))
      .flatMap((base) => this.#log.feedsOf(base))
    const heads = new Map(feeds.map((feed) => [feed, this.heads.get(feed) ?? 0]))
    const entries = this.#log.entriesAfter(heads, batchLimits)
    for (const { feed, sequence } of entries) this.heads.set(feed, sequence)
    this.#isAwaitingAck = entries.length > 0
    if (this.#isAwaitingAck) {
      const hasMore = feeds.some((feed) => this.#log.head(feed) > (this.heads.get(feed) ?? 0))
      this.send({ kind: 'entries', entries, hasMore })
    }
    return entries.reduce((sum, { body, signature }) => sum + body.length + signature.length, 0)
  }

  close(): void {
    this.#isClosed = true
    for (const resolve of this.#waiting.splice(0)) resolve()
    this.#channel.close()
  }

  /** Undefined if the peer does not want the feed. */
  #headOf(feed: string): number | undefined {
    return this.heads.get(feed) ?? (this.heads.has(baseOf(feed)) ? 0 : undefined)
  }
}
