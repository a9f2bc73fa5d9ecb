// One connection: sends a peer the entries that it lacks, in log order, with one batch in flight.
import { pack } from 'msgpackr'
import { graphFrameEntriesMax, parseFrame } from './protocol.ts'
import type { Entry, FeedLog } from '../store/feed-log.ts'
import type { Channel, Frame } from './protocol.ts'

const batchBytes = 262_144

export class Session {
  readonly peer: string
  readonly openedAtMs: number = Date.now()
  /** For each feed that the peer wants, the last entry that it has or was sent. */
  heads: Map<string, number> = new Map()
  /** The devices that the peer, a relay, is connected to. */
  online: readonly string[] = []
  readonly #channel: Channel
  readonly #log: FeedLog
  #writing: Promise<void> = Promise.resolve()
  #isAwaitingAck = false
  #isClosed = false

  constructor(channel: Channel, log: FeedLog) {
    this.peer = channel.peer
    this.#channel = channel
    this.#log = log
  }

  /** Resolves when the connection ends, and rejects on an invalid frame. */
  async run(handle: (frame: Frame) => void): Promise<void> {
    for (;;) {
      const bytes = await this.#channel.read().catch(() => undefined)
      if (bytes === undefined || this.#isClosed) return
      const frame = parseFrame(bytes)
      if (frame.kind === 'ack') this.#isAwaitingAck = false
      if (frame.kind === 'want') this.heads = new Map(frame.heads)
      handle(frame)
      if (frame.kind !== 'entries') continue
      for (const { feed, sequence } of frame.entries)
        if (sequence > (this.heads.get(feed) ?? Infinity)) this.heads.set(feed, sequence)
      this.send({ kind: 'ack' })
    }
  }

  send(frame: Frame): void {
    const bytes = Buffer.from(pack(frame))
    this.#writing = this.#writing.then(() => this.#channel.write(bytes)).catch(() => this.close())
  }

  want(feeds: Iterable<string>, token: string = ''): void {
    this.send({ kind: 'want', heads: Array.from(feeds, (feed) => [feed, this.#log.head(feed)]), token })
  }

  /** Sends the next batch from the feeds that the peer may read. Returns its size in bytes. */
  push(readable: Iterable<string>): number {
    if (this.#isAwaitingAck) return 0
    const positions = new Set([...readable].flatMap((feed) => this.#nextPosition(feed) ?? []))
    const entries: Entry[] = []
    let bytes = 0
    while (positions.size > 0 && bytes < batchBytes && entries.length < graphFrameEntriesMax) {
      const { position, ...entry } = this.#log.at(Math.min(...positions))
      positions.delete(position)
      entries.push(entry)
      bytes += entry.body.length + entry.signature.length
      this.heads.set(entry.feed, entry.sequence)
      const next = this.#nextPosition(entry.feed)
      if (next !== undefined) positions.add(next)
    }
    this.#isAwaitingAck = entries.length > 0
    if (this.#isAwaitingAck) this.send({ kind: 'entries', entries })
    return bytes
  }

  close(): void {
    this.#isClosed = true
    this.#channel.close()
  }

  #nextPosition(feed: string): number | undefined {
    const head = this.heads.get(feed)
    return head === undefined ? undefined : this.#log.positionOf(feed, head + 1)
  }
}
