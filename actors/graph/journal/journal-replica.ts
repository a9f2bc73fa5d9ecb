// Keeps a device's local log and the graph's log in the journal equal, one request at a time.
// All nodes apply the graph entries of all batches. Mail and records belong to one slot and only its holder applies them.
import { pack, unpack } from 'msgpackr'
import { Fault } from 'troupe'
import { messageOf } from '../../shared/values.ts'
import { deriveKey, encrypt, randomId, tryDecrypt } from '../keys/crypto.ts'
import { isStorageError } from '../store/database.ts'
import { isGraphFeed } from '../store/feed-names.ts'
import { segmentActor } from './entities.ts'
import type { Node } from 'troupe'
import type { RosterState } from '../keys/roster.ts'
import type { Entry, FeedLog, RecordChange } from '../store/feed-log.ts'
import type { Batch, Claim, SegmentCursor } from './entities.ts'

const batchFormat = 1
const batchLimits = { bytes: 1_048_576, count: 1_000 }

interface SiblingRoster {
  readonly author: string
  readonly state: RosterState
}

interface BatchContent extends Claim {
  readonly format: number
  readonly entries: readonly Entry[]
  readonly records: readonly RecordChange[]
  /** Set when it has changed. It gives the other nodes this device's content keys. */
  readonly roster?: SiblingRoster | undefined
  /** The device's unprocessed mail, if the batch brings the journal up to date. */
  readonly unreadMail?: readonly (readonly [feed: string, sequence: number])[] | undefined
}

/** What the journal is known to contain. It may lag, because applying a batch twice changes nothing. */
interface Progress {
  segment: number
  cursor: SegmentCursor
  /** The last entry of each feed. */
  readonly heads: Record<string, number>
  /** The last record change of this folder. */
  change: number
  /** The newest generation of this slot. */
  generation: number
}

const noProgress = (): Progress => ({
  segment: 0,
  cursor: { count: 0 },
  heads: {},
  change: 0,
  generation: 0,
})

export interface ReplicaOptions {
  readonly node: Node
  readonly log: FeedLog
  readonly graph: string
  readonly master: Uint8Array
  readonly claim: Claim
  readonly warn: (message: string) => void
}

export class JournalReplica {
  readonly #options: ReplicaOptions
  readonly #log: FeedLog
  readonly #key: Uint8Array
  #progress: Progress
  /** Whether the progress's segment is full, so that reading continues in the next. */
  #isSegmentFull = false
  #isCaughtUp = false
  #hasReceived = false

  constructor(options: ReplicaOptions) {
    this.#options = options
    this.#log = options.log
    this.#key = deriveKey(options.master, 'journal')
    this.#progress = this.#log.readLocal('progress') ?? noProgress()
  }

  /** Another node has taken over this device. */
  get isReplaced(): boolean {
    return this.#progress.generation > this.#options.claim.generation
  }

  get isRestoring(): boolean {
    return this.#log.readLocal('restoring') === true
  }

  /** Whether entries or rosters of other nodes have been stored since the last call. */
  takeReceived(): boolean {
    const hasReceived = this.#hasReceived
    this.#hasReceived = false
    return hasReceived
  }

  /** Reads one page. Resolves to true at the end of the journal's log. */
  async pull(timeoutMs: number): Promise<boolean> {
    await this.#exchange(undefined, timeoutMs)
    return this.#isCaughtUp
  }

  /** Returns a test for whether the journal has everything that `feeds` and the records contain now. */
  mark(feeds: readonly string[]): () => boolean {
    const { lastChange } = this.#log
    const heads = feeds.map((feed) => [feed, this.#log.head(feed)] as const)
    return () => {
      const saved = this.#savedHeads(feeds)
      const hasRecords = this.isReplaced || this.#progress.change >= lastChange
      return (
        this.#isCaughtUp && hasRecords && heads.every(([feed, head]) => head <= (saved.get(feed) ?? head))
      )
    }
  }

  /** Sends the next batch. Reads instead if the content of the journal is not known. */
  push(feeds: readonly string[], timeoutMs: number): Promise<void> {
    return this.#exchange(this.#isCaughtUp ? this.#nextBatch(feeds) : undefined, timeoutMs)
  }

  /** Removes and returns the rosters of other nodes. Call it in the transaction that merges them. */
  takeRosters(): SiblingRoster[] {
    const rosters = Object.values(this.#log.readLocal<Record<string, SiblingRoster>>('rosters') ?? {})
    if (rosters.length > 0) this.#log.writeLocal('rosters', {})
    return rosters
  }

  finishRestoring(): void {
    this.#progress.change = this.#log.lastChange
    this.#log.atomically(() => {
      this.saveProgress()
      this.#log.writeLocal('restoring', false)
    })
  }

  saveProgress(): void {
    this.#log.writeLocal('progress', this.#progress)
  }

  async #exchange(batch: Batch | undefined, timeoutMs: number): Promise<void> {
    const { node, graph, warn } = this.#options
    const { segment, cursor } = this.#isSegmentFull
      ? { segment: this.#progress.segment + 1, cursor: { count: 0 } }
      : this.#progress
    // After a failure the batch may have been stored, so the log is read before anything is sent again.
    this.#isCaughtUp = false
    const page = await node
      .entity(segmentActor, `${graph}-${segment}`)
      .ask('exchange', { cursor, batch }, { timeoutMs })
    if (page === null) {
      warn('The journal is older than the graph folder. Copying the missing changes to it.')
      this.#progress = noProgress()
      this.#isSegmentFull = false
      return this.saveProgress()
    }
    const progress = structuredClone(this.#progress)
    this.#log.atomically(() => {
      for (const content of page.batches.flatMap((received) => this.#open(received) ?? []))
        this.#apply(content, progress)
    })
    this.#progress = progress
    const last = page.batches.at(-1)
    if (last !== undefined) {
      const count = cursor.count + page.batches.length
      Object.assign(this.#progress, { segment, cursor: { count, lastId: last.id } })
    }
    if (segment === this.#progress.segment) this.#isSegmentFull = page.isFull
    this.#isCaughtUp = !page.isFull
    if (page.isFull) this.saveProgress()
  }

  #apply(content: BatchContent, progress: Progress): void {
    const log = this.#log
    const { claim } = this.#options
    const { isRestoring } = this
    const { slot, generation, entries, records, roster, unreadMail } = content
    const isThisFolder = slot === claim.slot && generation === claim.generation
    // A node that was replaced may still write for a while. Only its graph entries count.
    const isThisDevice =
      isThisFolder || (isRestoring && slot === claim.slot && generation >= progress.generation)
    if (slot === claim.slot) progress.generation = Math.max(progress.generation, generation)
    for (const entry of entries.filter(({ feed }) => isThisDevice || isGraphFeed(feed))) {
      progress.heads[entry.feed] = Math.max(entry.sequence, progress.heads[entry.feed] ?? 0)
      this.#receive(entry)
    }
    if (roster !== undefined && !isThisFolder) {
      log.writeLocal('rosters', { ...log.readLocal<object>('rosters'), [`${slot} ${generation}`]: roster })
      this.#hasReceived = true
    }
    if (!isThisDevice) return
    // Apart from a restore, records are missing only if the folder is an older copy.
    const missing = isRestoring ? records : records.filter(({ change }) => change > log.lastChange)
    for (const record of missing) log.putRecord(record)
    if (unreadMail !== undefined && (isRestoring || missing.length > 0)) log.restoreUnreadMail(unreadMail)
    progress.change = records.at(-1)?.change ?? progress.change
  }

  #receive(entry: Entry): void {
    try {
      if (this.#log.receive(entry)) this.#hasReceived = true
    } catch (error) {
      if (isStorageError(error)) throw error
      this.#options.warn(`Skipped a graph update in the journal: ${messageOf(error)}`)
    }
  }

  #savedHeads(feeds: readonly string[]): Map<string, number> {
    const saved = feeds.filter((feed) => !this.isReplaced || isGraphFeed(feed))
    return new Map(saved.map((feed) => [feed, this.#progress.heads[feed] ?? 0]))
  }

  #nextBatch(feeds: readonly string[]): Batch {
    const log = this.#log
    const heads = this.#savedHeads(feeds)
    const entries = log.entriesAfter(heads, batchLimits)
    for (const { feed, sequence } of entries) heads.set(feed, sequence)
    // Records refer to entries, as an agent's cursor does, so they are sent after them.
    const hasAllEntries = [...heads].every(([feed, head]) => log.head(feed) <= head)
    const hasRoom = entries.reduce((sum, { body }) => sum + body.length, 0) < batchLimits.bytes
    const records =
      hasAllEntries && hasRoom && !this.isReplaced ? log.recordsAfter(this.#progress.change, batchLimits) : []
    const hasRoster = this.isReplaced || records.some(({ name }) => name === 'roster')
    const content: BatchContent = {
      format: batchFormat,
      ...this.#options.claim,
      entries,
      records,
      roster: hasRoster ? { author: log.keys.id, state: log.read('roster') as RosterState } : undefined,
      unreadMail: hasAllEntries ? log.unreadMail() : undefined,
    }
    return { id: randomId(), box: encrypt(this.#key, pack(content)) }
  }

  #open({ id, box }: Batch): BatchContent | undefined {
    const plain = tryDecrypt(this.#key, box)
    if (plain === undefined) {
      this.#options.warn(`Skipped the graph batch ${id} in the journal: it cannot be decrypted`)
      return undefined
    }
    const content = unpack(plain) as BatchContent
    if (content.format === batchFormat) return content
    throw new Fault('graph-format-unsupported', `The journal has a graph batch of format ${content.format}`, {
      hint: 'Upgrade Troupe.',
    })
  }
}
