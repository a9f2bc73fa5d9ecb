// Tracks one actor's copy on a peer and sends its missing records in order.
//
// closed → copying: the peer has opened the copy and named its last record. Missing records are read from the disk.
// closed → first-record → live: an actor's first record needs no `open` request.
// copying ⇄ live: a live copy gets each record from memory, until one has to be read from the disk again.
// any → closed: the peer refused a record, or another node may have written to the copy.
//
// Each `Opening` counts its own acknowledgements, so a response to an earlier opening never confirms a record.
import { hasDiverged, isNewer, positionIn, resumePoint, versionOf } from './resume-point.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { invariant } from '../../../runtime/base/invariant.ts'
import type { ResumePoint } from './resume-point.ts'
import type { Append, Journal, JournalHead, JournalRecord } from '../../../runtime/contracts/journal.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { ReplicationClient } from './replication-client.ts'
import type { ReplicaStatus } from './replication-protocol.ts'

/** Records of one actor that are read from the disk at once. */
export const copyPageRecordsMax = 256
/** A page's bytes are known only after it is read, so each page sets the length of the next. */
const pages = { firstRecords: 32, bytes: 4_194_304 }
/** Retry delay after a rejection. */
export const copyRetryMs = 100

/** Called once a record is durable on the peer, or with a fault if the outcome is unknown. */
export type Settle = (fault: Fault | undefined) => void

export interface ReplicaProgressDeps {
  readonly clock: Clock
  readonly journal: Journal
  readonly client: ReplicationClient<Sent>
  /** The highest epoch of the actor's current home; undefined if this node no longer owns it. */
  ownerOf(id: string): number | undefined
  /** Resolves once the peer does not count as in sync, because a reset is not atomic. */
  beforeReset?(id: string, isDiverged: boolean): Promise<void>
  isInSync?(id: string): boolean
  /** Whether a copy that is at least as new as the local records is left as it is. */
  keepsNewer?(id: string): boolean
  /** Whether the peer must save its records before a reset. @param isDiverged false if they are too old to compare */
  setsAside?(isDiverged: boolean): boolean
  /** Called when local records that the peer needs cannot be read. */
  damaged?(id: string): void
  setFailing(id: string, isFailing: boolean): void
  /** Called once when replication of the actor ends. */
  ended(id: string): void
}

/** An in-flight record. Its acknowledgement is ignored if the copy was reopened since. */
export interface Sent {
  readonly copy: ReplicaProgress
  readonly opening: Opening
  /** 0 for snapshots. */
  readonly seq: number
}

export interface ReplicateOptions {
  /** The record, if still in memory; otherwise it is read from disk. */
  readonly append?: Append | undefined
  readonly settle: Settle
  /** Whether a transfer waits, as opposed to a write. */
  readonly isBound?: boolean
}

interface Waiting {
  readonly seq: number
  readonly append: Append | undefined
  readonly settle: Settle
  readonly isBound: boolean
}

/** The time from opening a copy until it closes. Invariant: `acked <= sent`. */
interface Opening {
  /** The epoch with which the copy was opened. */
  readonly owner: number
  /** The cluster's owner epoch at that time. If it changes, another node may have written to the copy. */
  readonly inCluster: number
  /** Offset from the owner's sequence numbers to the copy's. */
  readonly shift: number
  sent: number
  acked: number
}

type Phase =
  /** `acked` is from the last opening. It measures the progress of a transfer, and confirms nothing. */
  | { readonly kind: 'closed'; readonly acked: number }
  | { readonly kind: 'first-record' | 'copying' | 'live'; readonly opening: Opening }
  | { readonly kind: 'ended' }

const nextPhases: Readonly<Record<Phase['kind'], readonly Phase['kind'][]>> = {
  closed: ['closed', 'first-record', 'copying', 'ended'],
  'first-record': ['closed', 'live', 'ended'],
  copying: ['closed', 'live', 'ended'],
  live: ['closed', 'copying', 'ended'],
  ended: [],
}

/** The per-actor state of `Replicator`, which documents the methods. Sequence numbers are the owner's. */
export class ReplicaProgress {
  readonly id: string
  readonly #deps: ReplicaProgressDeps
  #phase: Phase = { kind: 'closed', acked: 0 }
  /** The last sequence number that a waiter requires. */
  #wanted = 0
  /** Whether an attempt has failed since the peer last acknowledged a record. */
  isRetrying = false
  /** Whether `#catchUp` is scheduled or running. It outlasts a phase, because it reopens a closed copy. */
  #isCatchingUp = false
  #pageRecords = pages.firstRecords
  readonly #waiting: Waiting[] = []

  constructor(id: string, deps: ReplicaProgressDeps) {
    this.id = id
    this.#deps = deps
  }

  get ackedSeq(): number {
    return this.#phase.kind === 'closed' ? this.#phase.acked : (this.#opening?.acked ?? 0)
  }

  /** Whether required records are unacknowledged. */
  get isBehind(): boolean {
    return this.ackedSeq < this.#wanted
  }

  get isIdle(): boolean {
    return this.#waiting.length === 0 && !this.#isCatchingUp
  }

  get #opening(): Opening | undefined {
    return 'opening' in this.#phase ? this.#phase.opening : undefined
  }

  get #isOver(): boolean {
    return this.#phase.kind === 'ended'
  }

  /**
   * Sends an actor's first record without opening the copy, which accepts it only if it is empty. The next record
   * waits for that response, because the copy would append it to a different first record too.
   */
  sendFirst(append: Append): void {
    const { client, ownerOf } = this.#deps
    const owner = ownerOf(this.id)
    if (owner === undefined || client.isFull) return
    const opening = { owner, inCluster: owner, shift: 0, sent: 0, acked: 0 }
    this.#enter({ kind: 'first-record', opening })
    this.#send(opening, append)
  }

  announce(append: Append): void {
    if (append.kind !== 'snapshot' && this.#opening?.inCluster === this.#deps.ownerOf(this.id))
      this.#sendIfNext(append)
  }

  replicate(seq: number, { append, settle, isBound = false }: ReplicateOptions): void {
    if (this.#opening !== undefined && this.#opening.inCluster !== this.#deps.ownerOf(this.id)) this.reset()
    const opening = this.#opening
    if (opening !== undefined && opening.acked >= seq) {
      settle(undefined)
      return
    }
    this.#waiting.push({ seq, append, settle, isBound })
    this.#wanted = Math.max(this.#wanted, seq)
    if (this.#phase.kind === 'first-record' || (append !== undefined && this.#sendIfNext(append))) return
    if (opening === undefined || opening.sent < this.#wanted) this.#scheduleCatchUp()
  }

  replicateSnapshot(append: Append): void {
    const phase = this.#phase
    if (phase.kind === 'live' && append.seq <= phase.opening.sent && !this.#deps.client.isFull)
      this.#send(phase.opening, append)
  }

  /** Discards the known progress. Acknowledgements in flight no longer count, so waiters need a new opening. */
  reset(): void {
    this.#close(0)
    if (this.#waiting.length > 0) this.#scheduleCatchUp()
  }

  /** Takes the peer's response to a record. */
  answered({ opening, seq }: Sent, isStored: boolean): void {
    if (opening !== this.#opening) return
    if (!isStored) this.#refused()
    else if (seq > opening.acked) this.#acknowledge(opening, seq)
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

  /** Ends replication, unless a transfer waits for it. */
  cancel(fault: Fault): void {
    if (!this.#waiting.some(({ isBound }) => isBound)) this.#giveUp(fault)
  }

  /**
   * Stops sending, so as not to interfere with a successor for the same actor.
   * @returns the remaining waiters
   */
  end(): readonly Waiting[] {
    if (this.#isOver) return []
    this.#deps.ended(this.id)
    this.#deps.setFailing(this.id, false)
    this.#enter({ kind: 'ended' })
    return this.#waiting.splice(0)
  }

  #enter(next: Phase): void {
    invariant(nextPhases[this.#phase.kind].includes(next.kind), 'A replica cannot enter this phase')
    this.#phase = next
  }

  #close(acked: number = this.ackedSeq): void {
    if (!this.#isOver) this.#enter({ kind: 'closed', acked })
  }

  /** All records after a rejected one fail too, so reopen the copy. */
  #refused(): void {
    this.isRetrying = true
    this.#deps.setFailing(this.id, this.#waiting.length > 0)
    this.#close()
    this.#scheduleCatchUp(copyRetryMs)
  }

  /** All records up to `seq` are durable on the peer. */
  #acknowledge(opening: Opening, seq: number): void {
    invariant(seq <= opening.sent, 'A replica acknowledged a record that was not sent')
    if (seq > opening.acked || seq >= this.#wanted) {
      this.isRetrying = false
      this.#deps.setFailing(this.id, false)
    }
    opening.acked = seq
    if (this.#phase.kind === 'first-record') this.#continueAfterFirst(opening)
    while ((this.#waiting[0]?.seq ?? Infinity) <= seq) this.#waiting.shift()?.settle(undefined)
  }

  #continueAfterFirst(opening: Opening): void {
    this.#enter({ kind: 'live', opening })
    for (const { append } of this.#waiting) if (append !== undefined) this.#sendIfNext(append)
    if (opening.sent < this.#wanted) this.#scheduleCatchUp()
  }

  /** @returns whether the record could be sent from memory */
  #sendIfNext(append: Append): boolean {
    const phase = this.#phase
    if (phase.kind !== 'live' || append.seq !== phase.opening.sent + 1 || this.#deps.client.isFull)
      return false
    this.#send(phase.opening, append)
    return true
  }

  #send(opening: Opening, append: Append): void {
    const isNumbered = append.kind !== 'snapshot'
    const { seq, keepFrom } = append
    const { owner, shift } = opening
    if (isNumbered) opening.sent = seq
    this.#deps.client.add(
      { ...append, owner, seq: seq + shift, keepFrom: keepFrom === undefined ? undefined : keepFrom + shift },
      { copy: this, opening, seq: isNumbered ? seq : 0 },
    )
  }

  #scheduleCatchUp(delayMs: number = 0): void {
    if (this.#phase.kind === 'live') this.#enter({ kind: 'copying', opening: this.#phase.opening })
    if (this.#isCatchingUp || this.#isOver) return
    this.#isCatchingUp = true
    const { clock } = this.#deps
    const begin = (): void => void this.#catchUp()
    if (delayMs === 0) clock.soon(begin)
    else clock.alarm(clock.now() + delayMs, begin)
  }

  /** Catches up from disk. */
  async #catchUp(): Promise<void> {
    if (this.#isOver) return
    try {
      if (this.#opening === undefined) await this.#open()
      while (this.#opening !== undefined && this.#opening.sent < this.#wanted)
        await this.#sendPage(this.#opening)
      this.#isCatchingUp = false
      if (this.#opening !== undefined) this.#enter({ kind: 'live', opening: this.#opening })
      else if (this.#waiting.length > 0) this.#refused()
    } catch (error) {
      this.isRetrying = true
      this.#isCatchingUp = false
      this.#close()
      if (Fault.is(error) && error.code === 'journal-damaged') this.#deps.damaged?.(this.id)
      if (this.#deps.ownerOf(this.id) === undefined) this.#giveUp(error)
      else this.#scheduleCatchUp(copyRetryMs)
    }
  }

  /** Opens the copy and determines where to resume. */
  async #open(): Promise<void> {
    const { id } = this
    const { journal } = this.#deps
    let head = await journal.head(id)
    const inCluster = this.#deps.ownerOf(id)
    if (head === undefined || inCluster === undefined) throw this.#lost()
    let owner = Math.max(inCluster, head.epoch)
    let found = await this.#ask(owner)
    // The fence is from a previous cluster. The peer has verified current ownership, so adopt that epoch.
    if (!found.isOpen && found.fence > owner) {
      owner = found.fence
      found = await this.#ask(owner)
    }
    if (!found.isOpen) return
    // The actor may have written during the request.
    if (found.seq > 0) head = (await journal.head(id)) ?? head
    const { shift, sent, isAnew } = await this.#prepare(head, found)
    if (this.#isOver) return
    const opening = { owner, inCluster, shift, sent, acked: isAnew ? 0 : sent }
    this.#enter({ kind: 'copying', opening })
    if (isAnew) await this.#resetCopy(opening, head)
    if (opening === this.#opening) this.#acknowledge(opening, opening.acked)
  }

  /** Finds where to resume and, if the copy must be reset, makes that safe. */
  async #prepare(head: JournalHead, found: ReplicaStatus): Promise<ResumePoint> {
    const { id } = this
    const { journal, client, keepsNewer, isInSync, beforeReset, setsAside } = this.#deps
    const recordAt = async (seq: number): Promise<JournalRecord | undefined> => {
      const [record] = await journal.read(id, seq, 1)
      return record?.seq === seq && record.kind !== 'snapshot' ? record : undefined
    }
    if (keepsNewer?.(id) === true && found.seq > 0) {
      const last = await recordAt(head.seq)
      if (last === undefined || !isNewer(versionOf(last), versionOf(found)))
        return { shift: 0, sent: head.seq, isAnew: false }
    }
    const start = await resumePoint(found, { ...head, epochAt: async (seq) => (await recordAt(seq))?.epoch })
    if (!start.isAnew || found.seq === 0) return start
    const sent = positionIn(head, found)
    // The one record that an in-sync copy lacks has replaced all earlier ones, so no reset is needed.
    if (isInSync?.(id) === true && sent === head.firstSeq - 1) {
      const { kind } = (await recordAt(head.firstSeq)) ?? {}
      if (kind === 'whole' || kind === 'end') return { shift: found.seq - sent, sent, isAnew: false }
    }
    const isDiverged = hasDiverged(found, head, await recordAt(sent))
    await beforeReset?.(id, isDiverged)
    if (!this.#isOver && setsAside?.(isDiverged) === true && !(await client.setAside(id))) {
      this.#deps.setFailing(id, !this.#isOver)
      throw this.#lost()
    }
    return start
  }

  /** Reports the copy as closed if replication ended meanwhile. */
  async #ask(epoch: number): Promise<ReplicaStatus> {
    const found = this.#isOver ? undefined : await this.#deps.client.open({ id: this.id, epoch })
    return found !== undefined && !this.#isOver ? found : { isOpen: false, seq: 0, epoch: 0, fence: 0 }
  }

  /** Resets the copy. If early records were compacted locally, it starts from a snapshot. */
  async #resetCopy(opening: Opening, head: JournalHead): Promise<void> {
    const hasEarlier = head.firstSeq > 1 && head.firstSeq < head.snapshotSeq
    const [oldest] = hasEarlier ? await this.#deps.journal.read(this.id, head.firstSeq, 1) : []
    // Past states that are kept begin with a whole record, and are copied too.
    const from = hasEarlier && oldest?.kind !== 'whole' ? head.snapshotSeq : head.firstSeq
    const records = await this.#deps.journal.read(this.id, from, this.#pageRecords)
    // Records read from disk lack the wake time, and the base may be the last one.
    const { wakeMs } = (await this.#deps.journal.head(this.id)) ?? head
    while (this.#deps.client.isFull) await this.#deps.client.room()
    if (opening !== this.#opening) return
    const isBase = ({ kind }: JournalRecord): boolean => head.firstSeq <= 1 || kind !== 'commit'
    const base = records.find(isBase)
    if (base === undefined) throw this.#lost()
    const first = appendOf(base)
    this.#send(opening, { ...first, seq: first.seq - 1, kind: 'end', body: new Uint8Array(0), tags: [] })
    this.#send(opening, { ...first, kind: first.kind === 'snapshot' ? 'whole' : first.kind, wakeMs })
  }

  async #sendPage(opening: Opening): Promise<void> {
    const { journal, client } = this.#deps
    await client.room()
    const page = this.#fitPage(await journal.read(this.id, opening.sent + 1, this.#pageRecords))
    const head = await journal.head(this.id)
    while (client.isFull) await client.room()
    if (opening !== this.#opening) return
    if (page[0]?.seq !== opening.sent + 1 && this.#sendFromMemory(opening)) return
    if (page.length === 0) throw this.#lost()
    for (const record of page) {
      // A batch must fit into one frame. Other actors fill it too, so the room is checked right before each record.
      while (client.isFull) await client.room()
      if (opening !== this.#opening) return
      if (record.kind !== 'snapshot' && record.seq !== opening.sent + 1) throw this.#lost()
      // Records read from disk lack the wake time, so attach it to the last one.
      const wakeMs = record === page.at(-1) ? head?.wakeMs : undefined
      if (record.kind !== 'snapshot' || record.seq <= opening.sent)
        this.#send(opening, { ...appendOf(record), wakeMs })
    }
  }

  /** Sets the length of the next page. A last commit is left to that page, because its snapshot may follow. */
  #fitPage(page: readonly JournalRecord[]): readonly JournalRecord[] {
    if (page.length < this.#pageRecords) return page
    const bytes = page.reduce((sum, { body }) => sum + body.byteLength, 1)
    const fitting = Math.floor((page.length * pages.bytes) / bytes)
    this.#pageRecords = Math.max(2, Math.min(copyPageRecordsMax, fitting))
    return page.at(-1)?.kind === 'commit' ? page.slice(0, -1) : page
  }

  /** A busy entity replaces its records on disk before they can be read. @returns whether any was sent */
  #sendFromMemory(opening: Opening): boolean {
    const before = opening.sent
    for (const { seq, append } of this.#waiting)
      if (append !== undefined && seq === opening.sent + 1 && !this.#deps.client.isFull)
        this.#send(opening, append)
    return opening.sent > before
  }

  #giveUp(error: unknown): void {
    const fault = Fault.wrap(error, 'node-lost', `Cannot copy the records of "${this.id}"`)
    for (const { settle } of this.end()) settle(fault)
  }

  #lost(): Fault {
    const { id } = this
    return new Fault(
      'journal-fenced',
      `Cannot copy the records of "${id}" after number ${this.#opening?.sent ?? this.ackedSeq}: they are missing or no longer owned by this node`,
      { hint: 'Let this actor stop: it continues at its new home.', outcome: 'unknown', details: { id } },
    )
  }
}

function appendOf(record: JournalRecord): Append {
  const { position: _, isCopy: __, ...append } = record
  return append
}
