// Tracks one actor's replica on a peer and sends its missing records in order.
import { copyStart } from './copy-start.ts'
import { Fault } from '../../runtime/fault.ts'
import type { Append, Journal, JournalHead, JournalRecord } from '../../runtime/journal.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { CopyPost } from './copy-post.ts'
import type { Found } from './copy-letter.ts'

/** Records of one actor that are read from the disk at once. */
export const copyPageRecordsMax = 256
/** Retry delay after a rejection. */
export const copyRetryMs = 100

/** Called once a record is durable on the peer, or with a fault if the outcome is unknown. */
export type Settle = (fault: Fault | undefined) => void

export interface CopyParts {
  readonly clock: Clock
  readonly journal: Journal
  readonly post: CopyPost<Sent>
  /** The highest epoch of the actor's current home; undefined if this node no longer owns it. */
  ownerOf(id: string): number | undefined
  /** Called before the replica is reset. */
  beginsAnew?(id: string): void
  /** Called once when replication of the actor ends. */
  ended(id: string): void
}

/** An in-flight record. Its acknowledgement is ignored if the replica was reopened since. */
export interface Sent {
  readonly copy: Copy
  readonly opening: number
  /** 0 for snapshots. */
  readonly seq: number
}

export interface Keeping {
  /** The record, if still in memory; otherwise it is read from disk. */
  readonly append?: Append | undefined
  readonly settle: Settle
  /** Whether the wait is bound to this peer and cannot pass to a replacement mirror. */
  readonly isBound?: boolean
}

interface Waiting {
  readonly seq: number
  readonly settle: Settle
  readonly isBound: boolean
}

/** The per-actor state of `Replicator`, which documents the methods. Sequence numbers are the primary's. */
export class Copy {
  readonly id: string
  readonly #parts: CopyParts
  /** The epoch with which it was opened; 0 if it is not open. */
  #owner = 0
  /** The cluster's owner epoch when opened. If it changes, another node may have written to the replica. */
  #inCluster = 0
  /** How often it was opened. */
  #opening = 0
  /** Offset from primary to replica sequence numbers. */
  #shift = 0
  /** The last sequence numbers sent, acknowledged and required. */
  #sent = 0
  kept = 0
  #wanted = 0
  /** Whether catch-up is complete, so that the next record can be sent from memory. */
  #isLive = false
  #isFilling = false
  #isOver = false
  readonly #waiting: Waiting[] = []

  constructor(id: string, parts: CopyParts) {
    this.id = id
    this.#parts = parts
  }

  /** Whether required records are unacknowledged. */
  get isBehind(): boolean {
    return this.kept < this.#wanted
  }

  get isIdle(): boolean {
    return this.#waiting.length === 0 && !this.#isFilling
  }

  announce(append: Append): void {
    const isNext = append.kind !== 'snapshot' && this.#isNext(append.seq)
    if (isNext && this.#inCluster === this.#parts.ownerOf(this.id)) this.#send(append)
  }

  keep(seq: number, { append, settle, isBound = false }: Keeping): void {
    if (this.#owner !== 0 && this.#inCluster !== this.#parts.ownerOf(this.id)) this.shut()
    if (this.kept >= seq && this.#owner !== 0) {
      settle(undefined)
      return
    }
    this.#waiting.push({ seq, settle, isBound })
    this.#wanted = Math.max(this.#wanted, seq)
    if (append !== undefined && this.#isNext(seq)) this.#send(append)
    else if (this.#owner === 0 || this.#sent < this.#wanted) this.#fillSoon()
  }

  keepSnapshot(append: Append): void {
    if (this.#isLive && append.seq <= this.#sent && !this.#parts.post.isFull) this.#send(append)
  }

  /** Discards the known progress. */
  shut(): void {
    this.#owner = this.#sent = this.kept = 0
    this.#isLive = false
  }

  /** Whether acknowledgements from that opening are still valid. */
  isOpenSince(opening: number): boolean {
    return this.#opening === opening && this.#owner !== 0
  }

  /** All records after a rejected one fail too, so reopen the replica. */
  refused(): void {
    this.#owner = 0
    this.#fillSoon(copyRetryMs)
  }

  /** All records up to `seq` are durable on the peer. */
  arrived(seq: number): void {
    this.kept = seq
    while ((this.#waiting[0]?.seq ?? Infinity) <= seq) this.#waiting.shift()?.settle(undefined)
  }

  /** Fails the waiters that are bound to this peer. @returns false if there are none */
  abandon(fault: Fault): boolean {
    const { bound = [], others = [] } = Object.groupBy(this.#waiting, ({ isBound }) =>
      isBound ? 'bound' : 'others',
    )
    if (bound.length === 0) return false
    this.#waiting.splice(0, Infinity, ...others)
    if (others.length === 0) this.end()
    for (const { settle } of bound) settle(fault)
    return true
  }

  /**
   * Stops sending, so as not to interfere with a successor for the same actor.
   * @returns the remaining waiters
   */
  end(): readonly Waiting[] {
    if (!this.#isOver) this.#parts.ended(this.id)
    this.#isOver = true
    return this.#waiting.splice(0)
  }

  /** Whether a record can be sent from memory. */
  #isNext(seq: number): boolean {
    return this.#isLive && seq === this.#sent + 1 && !this.#parts.post.isFull
  }

  #send(append: Append): void {
    const isNumbered = append.kind !== 'snapshot'
    const { seq, keepFrom } = append
    if (isNumbered) this.#sent = seq
    this.#parts.post.add(
      {
        ...append,
        owner: this.#owner,
        seq: seq + this.#shift,
        keepFrom: keepFrom === undefined ? undefined : keepFrom + this.#shift,
      },
      { copy: this, opening: this.#opening, seq: isNumbered ? seq : 0 },
    )
  }

  #fillSoon(delayMs: number = 0): void {
    this.#isLive = false
    if (this.#isFilling || this.#isOver) return
    this.#isFilling = true
    const { clock } = this.#parts
    const begin = (): void => void this.#fill()
    if (delayMs === 0) clock.soon(begin)
    else clock.alarm(clock.now() + delayMs, begin)
  }

  /** Catches up from disk. */
  async #fill(): Promise<void> {
    if (this.#isOver) return
    try {
      if (this.#owner === 0) await this.#open()
      while (this.#owner !== 0 && this.#sent < this.#wanted && !this.#isOver) await this.#sendPage()
      this.#isLive = this.#owner !== 0
      this.#isFilling = false
      if (!this.#isLive && this.#waiting.length > 0) this.#fillSoon(copyRetryMs)
    } catch (error) {
      this.#isFilling = false
      this.#owner = 0
      if (this.#parts.ownerOf(this.id) === undefined) this.#giveUp(error)
      else this.#fillSoon(copyRetryMs)
    }
  }

  /** Opens the replica and determines where to resume. */
  async #open(): Promise<void> {
    const { id } = this
    const { journal } = this.#parts
    const head = await journal.head(id)
    const inCluster = this.#parts.ownerOf(id)
    if (head === undefined || inCluster === undefined) throw this.#lost()
    let owner = Math.max(inCluster, head.epoch)
    let found = await this.#ask(owner)
    // The fence is from a previous cluster. The peer has verified current ownership, so adopt that epoch.
    if (!found.isOpen && found.fence > owner) {
      owner = found.fence
      found = await this.#ask(owner)
    }
    if (!found.isOpen) return
    const epochAt = async (seq: number): Promise<number | undefined> => {
      const [record] = await journal.read(id, seq, 1)
      return record?.seq === seq && record.kind !== 'snapshot' ? record.epoch : undefined
    }
    const start = await copyStart(found, { ...head, epochAt })
    if (this.#isOver) return
    this.#owner = owner
    this.#inCluster = inCluster
    this.#opening++
    this.#shift = start.shift
    this.#sent = this.kept = start.sent
    if (start.isAnew) await this.#beginAnew(head)
    this.arrived(this.kept)
  }

  /** Reports the replica as closed if replication ended meanwhile. */
  async #ask(epoch: number): Promise<Found> {
    const [found] = this.#isOver ? [] : await this.#parts.post.open([{ id: this.id, epoch }])
    return found !== undefined && !this.#isOver ? found : { isOpen: false, seq: 0, epoch: 0, fence: 0 }
  }

  /** Resets the replica. If early records were compacted locally, it starts from a snapshot. */
  async #beginAnew(head: JournalHead): Promise<void> {
    const from = head.firstSeq <= 1 ? head.firstSeq : Math.max(head.firstSeq, head.snapshotSeq)
    const records = await this.#parts.journal.read(this.id, from, copyPageRecordsMax)
    if (this.#isOver) return
    const isBase = ({ kind }: JournalRecord): boolean => head.firstSeq <= 1 || kind !== 'commit'
    const base = records.find(isBase)
    if (base === undefined) throw this.#lost()
    const first = appendOf(base)
    this.#parts.beginsAnew?.(this.id)
    this.#send({ ...first, seq: first.seq - 1, kind: 'end', body: new Uint8Array(0), tags: [] })
    this.#send({ ...first, kind: first.kind === 'snapshot' ? 'whole' : first.kind })
  }

  async #sendPage(): Promise<void> {
    const { journal, post } = this.#parts
    await post.room()
    const page = await journal.read(this.id, this.#sent + 1, copyPageRecordsMax)
    const head = await journal.head(this.id)
    if (this.#owner === 0 || this.#isOver) return
    if (page.length === 0) throw this.#lost()
    for (const record of page) {
      if (record.kind !== 'snapshot' && record.seq !== this.#sent + 1) throw this.#lost()
      // Records read from disk lack the wake time, so attach it to the last one.
      const wakeMs = record === page.at(-1) ? head?.wakeMs : undefined
      if (record.kind !== 'snapshot' || record.seq <= this.#sent) this.#send({ ...appendOf(record), wakeMs })
    }
  }

  #giveUp(error: unknown): void {
    const fault = Fault.wrap(error, 'node-lost', `Cannot copy the records of "${this.id}"`)
    for (const { settle } of this.end()) settle(fault)
  }

  #lost(): Fault {
    const { id } = this
    return new Fault(
      'journal-fenced',
      `Cannot copy the records of "${id}" after number ${this.#sent}: they are missing or no longer owned by this node`,
      { hint: 'Let this actor stop: it continues at its new home.', outcome: 'unknown', details: { id } },
    )
  }
}

function appendOf(record: JournalRecord): Append {
  const { position: _, isCopy: __, ...append } = record
  return append
}
