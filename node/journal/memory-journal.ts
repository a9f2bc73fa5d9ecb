// An in-memory journal for tests and nodes that need no persistence.
import { Fault } from '../../runtime/faults/fault.ts'
import { compareWakeTimes, recordsAtOnceMax } from '../../runtime/contracts/journal.ts'
import { MemoryRecords } from './memory-records.ts'
import { RecentRecords } from './recent-records.ts'
import { claimFenced, closed, fenced, describeRecord, tooLarge } from './append-faults.ts'
import { markAsTroupes } from '../../runtime/faults/fault-source.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type {
  Append,
  Claim,
  FeedOptions,
  FeedPage,
  Journal,
  JournalHead,
  JournalRecord,
  RecentRecord,
  WakeTime,
} from '../../runtime/contracts/journal.ts'

/** Default limit, applied separately to stored and pending bytes. */
export const memoryJournalBytesMax = 134_217_728
/** Estimated per-record overhead. */
const recordHeadBytes = 256
/** Records that are handed out between two turns of the event loop. */
const pageRecordsMax = 1_000

type Done = (fault: Fault | undefined) => void
type Wakes = readonly WakeTime[]

/** An injected failure. */
interface Failure {
  readonly fault: Fault
  readonly isKept: boolean
}

/** Acknowledges appends on the next event loop turn. Operations run in order, so a claim sees all earlier appends. */
export class MemoryJournal implements Journal {
  #clock: Clock
  readonly #bytesMax: number
  readonly #actors = new Map<string, MemoryRecords>()
  readonly #byPosition = new Map<number, JournalRecord>()
  /** Finite wake times by actor. */
  readonly #wakes = new Map<string, number>()
  readonly #listeners = new Set<() => void>()
  readonly #appendListeners = new Set<(id: string) => void>()
  readonly #failures: Failure[] = []
  readonly #recent = new RecentRecords()
  #queue: (() => void)[] = []
  /** Cached sorted ids; undefined when stale. */
  #names: readonly string[] | undefined = undefined
  /** Highest epoch of any evicted actor, so that epochs are not reused. */
  #clearedEpoch = 0
  #keptBytes = 0
  #waitingBytes = 0
  #tip = 1
  #generation = 0
  #isHeld = false
  #isClosed = false
  #isDue = false

  constructor(clock: Clock, options: { readonly bytesMax?: number } = {}) {
    this.#clock = clock
    this.#bytesMax = options.bytesMax ?? memoryJournalBytesMax
  }

  get tip(): number {
    return this.#tip
  }

  /** Bytes that it holds, heads included. */
  get bytes(): number {
    return this.#keptBytes
  }

  async recover(
    id: string,
    epoch: number | undefined,
    take: (records: readonly JournalRecord[]) => void,
  ): Promise<Claim> {
    this.#checkOpen(`recover "${id}"`)
    const { promise, resolve, reject } = Promise.withResolvers<readonly [Claim, JournalRecord[]]>()
    this.#enqueue(() => {
      try {
        resolve(this.#claim(id, epoch))
      } catch (fault) {
        reject(fault)
      }
    })
    const [claim, records] = await promise
    try {
      for (let from = 0; from < records.length; from += pageRecordsMax) {
        if (from > 0) await this.#turn()
        take(records.slice(from, from + pageRecordsMax).map(copyRecord))
      }
    } catch (error) {
      // The caller never received the claim, so release it here.
      this.release(id, claim.epoch)
      throw error
    }
    return claim
  }

  async follow(id: string, epoch: number): Promise<number> {
    this.#checkOpen(`copy "${id}"`)
    const { promise, resolve, reject } = Promise.withResolvers<number>()
    this.#enqueue(() => {
      const actor = this.#actors.get(id) ?? new MemoryRecords(id)
      if (epoch < actor.epoch) {
        reject(claimFenced(id, epoch, actor.epoch))
        return
      }
      this.#actors.set(id, actor)
      actor.epoch = actor.owner = epoch
      actor.isFollowing = true
      resolve(actor.seq)
    })
    return promise
  }

  append(append: Append, done: Done, written?: () => void): void {
    const bytes = recordBytes(append)
    const fault = this.#isClosed
      ? closed(`append ${describeRecord(append)}`)
      : (tooLarge(append) ?? this.#excess(append, this.#waitingBytes, bytes))
    if (fault !== undefined) {
      this.#enqueue(() => done(fault))
      return
    }
    const own = { ...append, body: new Uint8Array(append.body), tags: [...append.tags] }
    this.#waitingBytes += bytes
    this.#enqueue(() => {
      this.#waitingBytes -= bytes
      done(this.#keep(own, written))
      for (const listener of this.#appendListeners) listener(own.id)
    })
  }

  release(id: string, epoch: number): void {
    if (this.#isClosed) return
    this.#enqueue(() => {
      const actor = this.#actors.get(id)
      if (actor === undefined || actor.owner !== epoch) return
      actor.owner = undefined
      if (actor.seq > 0) return
      this.#clearedEpoch = Math.max(this.#clearedEpoch, actor.epoch)
      this.#actors.delete(id)
    })
  }

  async read(id: string, fromSeq: number, countMax: number): Promise<readonly JournalRecord[]> {
    this.#checkOpen(`read the records of "${id}"`)
    const records = this.#actors.get(id)?.read(fromSeq, Math.min(countMax, recordsAtOnceMax))
    return records?.map(copyRecord) ?? []
  }

  async find(id: string, tag: string): Promise<JournalRecord | undefined> {
    this.#checkOpen(`read the records of "${id}"`)
    const record = this.#actors.get(id)?.find(tag)
    return record && copyRecord(record)
  }

  async feed(from: number, { countMax, tags }: FeedOptions): Promise<FeedPage> {
    this.#checkOpen('read the journal')
    const records: JournalRecord[] = []
    const [first = this.#tip] = this.#byPosition.keys()
    const most = Math.min(countMax, recordsAtOnceMax)
    let next = Math.max(from, first)
    const end = Math.min(this.#tip, next + recordsAtOnceMax)
    for (; next < end && records.length < most; next++) {
      const record = this.#byPosition.get(next)
      if (record === undefined) continue
      if (tags === undefined || record.tags.some((tag) => tags.includes(tag)))
        records.push(copyRecord(record))
    }
    return { records, next }
  }

  endOf(type: string): number {
    return this.#recent.endOf(type, this.#tip)
  }

  recent(type: string, from: number): readonly RecentRecord[] | undefined {
    return this.#recent.since(type, from, this.#tip)
  }

  takeRecent(type: string, from: number, to: number): readonly RecentRecord[] | undefined {
    return this.#recent.take(type, { from, to }, this.#tip)
  }

  onTip(listener: () => void): () => void {
    // Wrap, so that the same function can subscribe twice.
    const own = (): void => listener()
    this.#listeners.add(own)
    return () => void this.#listeners.delete(own)
  }

  onOwnAppend(listener: (id: string) => void): () => void {
    this.#appendListeners.add(listener)
    return () => void this.#appendListeners.delete(listener)
  }

  async head(id: string): Promise<JournalHead | undefined> {
    this.#checkOpen(`look for "${id}" in the journal`)
    return this.#actors.get(id)?.head()
  }

  async heads(after: string | undefined, countMax: number): Promise<readonly JournalHead[]> {
    this.#checkOpen('list the journal')
    this.#names ??= [...this.#actors.keys()].filter((id) => this.#actors.get(id)?.head()).toSorted()
    const names = this.#names
    const start = after === undefined ? 0 : names.findIndex((id) => id > after)
    if (start < 0) return []
    const page = names.slice(start, start + Math.min(countMax, recordsAtOnceMax))
    return page.flatMap((id) => this.#actors.get(id)?.head() ?? [])
  }

  async wakes(untilMs: number, countMax: number, after?: WakeTime): Promise<Wakes> {
    this.#checkOpen('read due wake times')
    return [...this.#wakes]
      .filter(([, wakeMs]) => wakeMs <= untilMs)
      .map(([id, wakeMs]) => ({ id, wakeMs }))
      .filter((wake) => after === undefined || compareWakeTimes(wake, after) > 0)
      .toSorted(compareWakeTimes)
      .slice(0, Math.min(countMax, recordsAtOnceMax))
  }

  close(): Promise<void> {
    this.#isClosed = true
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#enqueue(resolve)
    return promise
  }

  /** For tests: suspends queued operations until `letGo`. */
  hold(): void {
    this.#isHeld = true
  }

  letGo(): void {
    this.#isHeld = false
    this.#schedule()
  }

  /** For tests: the next append fails. @param isKept whether its record is found all the same, where the fault's outcome is unknown */
  failNext(fault: Fault, isKept = false): void {
    this.#failures.push({ fault: markAsTroupes(fault), isKept: isKept && fault.outcome === 'unknown' })
  }

  /** For tests: simulates a process crash. Drops pending appends without callbacks and releases all claims. */
  reboot(clock: Clock = this.#clock): void {
    this.#clock = clock
    this.#generation++
    this.#queue = []
    this.#waitingBytes = 0
    this.#failures.length = 0
    this.#listeners.clear()
    this.#isHeld = this.#isClosed = this.#isDue = false
    for (const actor of this.#actors.values()) actor.owner = undefined
  }

  #claim(id: string, wanted: number | undefined): readonly [Claim, JournalRecord[]] {
    const known = this.#actors.get(id)
    const epoch = wanted ?? Math.max(known?.epoch ?? 0, known === undefined ? this.#clearedEpoch : 0) + 1
    if (known !== undefined && epoch <= known.epoch) throw claimFenced(id, epoch, known.epoch)
    const actor = known ?? new MemoryRecords(id)
    this.#actors.set(id, actor)
    actor.epoch = actor.owner = epoch
    actor.isFollowing = false
    return [{ epoch, seq: actor.seq }, actor.recovery()]
  }

  #keep(append: Append, written?: () => void): Fault | undefined {
    const actor = this.#actors.get(append.id)
    const problem = actor === undefined ? fenced(append, undefined) : actor.validate(append)
    if (actor === undefined || problem !== undefined) return problem
    const dropped = actor.dropped(append)
    const freed = dropped.reduce((bytes, record) => bytes + recordBytes(record), 0)
    const full = this.#excess(append, this.#keptBytes - freed, recordBytes(append))
    if (full !== undefined) return full
    const failure = this.#failures.shift()
    if (failure?.fault.outcome !== 'known') written?.()
    if (failure?.fault.outcome === 'unknown') actor.owner = undefined
    if (failure === undefined || failure.isKept) this.#put(actor, append, dropped)
    return failure?.fault
  }

  #put(actor: MemoryRecords, append: Append, dropped: readonly JournalRecord[]): void {
    const { keepFrom: _, wakeMs, owner, ...rest } = append
    if (actor.seq === 0) this.#names = undefined
    const record: JournalRecord = {
      ...rest,
      position: this.#tip++,
      isCopy: owner === undefined ? undefined : true,
    }
    this.#byPosition.set(record.position, record)
    this.#recent.add(append, record.position)
    this.#keptBytes += recordBytes(record)
    for (const one of dropped) {
      this.#byPosition.delete(one.position)
      this.#keptBytes -= recordBytes(one)
    }
    actor.add(record, wakeMs, dropped)
    if (actor.wakeMs === Infinity) this.#wakes.delete(actor.id)
    else this.#wakes.set(actor.id, actor.wakeMs)
  }

  /** An end record is always accepted, because it frees space. */
  #excess(append: Append, held: number, bytes: number): Fault | undefined {
    if (held + bytes <= this.#bytesMax || append.kind === 'end') return undefined
    return new Fault(
      'journal-full',
      `Cannot append ${describeRecord(append)} of ${bytes} bytes: the journal in memory holds ${held} of ${this.#bytesMax} bytes`,
      { hint: 'Make snapshots and keep fewer records before them, or give the node a journal on disk.' },
    )
  }

  #enqueue(run: () => void): void {
    this.#queue.push(run)
    this.#schedule()
  }

  #schedule(): void {
    if (this.#isHeld || this.#isDue || this.#queue.length === 0) return
    this.#isDue = true
    const incarnation = this.#generation
    this.#clock.later(() => {
      if (incarnation === this.#generation) this.#runAll()
    })
  }

  #runAll(): void {
    this.#isDue = false
    if (this.#isHeld) return
    const [due, tip] = [this.#queue, this.#tip]
    this.#queue = []
    let next = 0
    try {
      while (next < due.length) due[next++]?.()
      if (this.#tip > tip) for (const listener of this.#listeners) listener()
    } finally {
      // If a callback threw, requeue the remaining ones.
      if (next < due.length) this.#queue = [...due.slice(next), ...this.#queue]
      this.#schedule()
    }
  }

  #turn(): Promise<void> {
    return new Promise((resolve) => this.#clock.later(resolve))
  }

  #checkOpen(attempt: string): void {
    if (this.#isClosed) throw closed(attempt)
  }
}

function recordBytes({ id, tags, body }: Pick<JournalRecord, 'id' | 'tags' | 'body'>): number {
  return recordHeadBytes + id.length * 2 + tags.join().length * 2 + body.byteLength
}

/** Copies the body, so that readers cannot mutate stored data. */
function copyRecord(record: JournalRecord): JournalRecord {
  return { ...record, body: new Uint8Array(record.body) }
}
