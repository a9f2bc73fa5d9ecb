// Group commit: batches the appends that arrive during a sync into the next sync.
import { Fault } from '../../../runtime/faults/fault.ts'
import { closed, describeRecord, tooLarge } from '../append-faults.ts'
import { Group, recordLength, tagsLength } from './group.ts'
import { idLengthMax, journalWaitingBytesMax, tagBytesMax, frameBytesMax } from './layout.ts'
import { busy, failed } from './log-faults.ts'
import type { Append } from '../../../runtime/contracts/journal.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Done } from './group.ts'
import type { LogTail } from './log-tail.ts'

/** A group this large is written at once; a smaller one waits for the writers just acknowledged. */
const groupCountMin = 256

/**
 * Each group starts on the next event loop turn, so writers acknowledged together append together, at a cost of
 * microseconds for a single writer. Otherwise writers would split into two halves that wait for each other's sync.
 */
export class GroupCommit {
  readonly #clock: Clock
  readonly #tail: LogTail
  /** Called when a group is durable, before its append callbacks. */
  onDurable: (from: number, to: number) => void = () => {}
  #gathering = new Group()
  /** Full groups, oldest first. */
  #waiting: Group[] = []
  #spare: Group | undefined
  #nextPosition: number
  /** Bytes not yet durable, including those being written. */
  #waitingBytes = 0
  #isRunning = false
  #isClosed = false
  /** The actor of the last append, if that was a copy of an `end`. */
  #resetId: string | undefined = undefined
  #rotation: PromiseWithResolvers<void> | undefined
  #pause: Promise<void> | undefined
  #committing: Promise<void> | undefined
  readonly #whenIdle: (() => void)[] = []

  constructor(clock: Clock, tail: LogTail) {
    this.#clock = clock
    this.#tail = tail
    this.#nextPosition = tail.tip
  }

  /** @returns the position, or 0 if rejected; the fault is delivered in callback order */
  append(append: Append, done: Done, written?: () => void): number {
    const tagBytes = append.tags.length === 0 ? 0 : tagsLength(append.tags)
    const bytes = recordLength(append, tagBytes)
    const refusal = this.#refusal(append, bytes, tagBytes)
    if (refusal !== undefined) {
      this.enqueueCallback(() => done(refusal))
      return 0
    }
    const staysInGroup = this.continuesReset(append) && this.#gathering.length + bytes <= frameBytesMax
    if (!this.#gathering.hasRoom(bytes) && !staysInGroup) this.#gatherNext()
    this.#resetId = append.kind === 'end' && append.owner !== undefined ? append.id : undefined
    const position = this.#nextPosition
    this.#gathering.add(append, position, bytes, tagBytes)
    this.#gathering.doneCallbacks.push(done)
    if (written !== undefined) this.#gathering.writtenCallbacks.push(written)
    this.#nextPosition = position + 1
    this.#waitingBytes += bytes
    this.#wake()
    return position
  }

  /**
   * A replica is reset by an `end` and a new first record. Both must be stored or neither, because a merge would take
   * the `end` alone for the actor's deletion.
   */
  continuesReset({ id }: Append): boolean {
    return id === this.#resetId
  }

  /** Queues a callback in order with the append callbacks. */
  enqueueCallback(call: () => void): void {
    this.#gathering.doneCallbacks.push(call)
    this.#wake()
  }

  /** Closes the active segment between two groups. */
  rotate(): Promise<void> {
    if (this.#isClosed) return Promise.reject(closed('rotate the log'))
    this.#rotation ??= Promise.withResolvers()
    this.enqueueCallback(() => {})
    return this.#rotation.promise
  }

  /** Starts no group for `ms` after the current one, or until the returned function is called. */
  async pause(ms: number): Promise<() => void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#pause = promise
    await this.#committing
    const resume = (): void => {
      alarm.cancel()
      if (this.#pause === promise) this.#pause = undefined
      resolve()
    }
    const alarm = this.#clock.alarm(this.#clock.now() + ms, resume)
    return resume
  }

  /** Flushes pending appends and rejects new ones. */
  async close(): Promise<void> {
    this.#isClosed = true
    if (this.#isRunning) await new Promise<void>((resolve) => this.#whenIdle.push(resolve))
    await this.#tail.close()
  }

  #refusal(append: Append, bytes: number, tagBytes: number): Fault | undefined {
    if (this.#isClosed) return closed(`append ${describeRecord(append)}`)
    if (this.#tail.failed !== undefined) return this.#tail.failed
    const large = tooLarge(append) ?? (isOverlong(append, tagBytes) ? overlong(append, tagBytes) : undefined)
    if (large !== undefined) return large
    if (this.#waitingBytes + bytes > journalWaitingBytesMax && !this.continuesReset(append))
      return busy(`append ${describeRecord(append)}`, this.#waitingBytes)
    return undefined
  }

  #gatherNext(): void {
    this.#waiting.push(this.#gathering)
    this.#gathering = this.#spare ?? new Group()
    this.#spare = undefined
  }

  #wake(): void {
    if (this.#isRunning) return
    this.#isRunning = true
    this.#clock.later(() => void this.#run())
  }

  async #run(): Promise<void> {
    while (this.#waiting.length > 0 || this.#gathering.doneCallbacks.length > 0) {
      if (this.#pause !== undefined) await this.#pause
      if (this.#waiting.length === 0) this.#gatherNext()
      const group = this.#waiting.shift()
      if (group === undefined) continue
      const { count } = group
      const startMs = this.#clock.now()
      await (this.#committing = this.#commit(group))
      const rotation = this.#rotation
      this.#rotation = undefined
      if (rotation !== undefined) await this.#tail.rotate().then(rotation.resolve, rotation.reject)
      if (this.#isSmall) await this.#gather(count, this.#clock.now() - startMs)
    }
    this.#isRunning = false
    for (const idle of this.#whenIdle.splice(0)) idle()
  }

  get #isSmall(): boolean {
    return this.#waiting.length === 0 && this.#gathering.count < groupCountMin
  }

  /**
   * The scheduler spreads the acknowledged writers over several turns. Waits while each turn brings more of them, but
   * no longer than the sync that a late writer would otherwise wait for.
   */
  async #gather(acknowledged: number, commitMs: number): Promise<void> {
    const expected = this.#gathering.count + acknowledged
    const untilMs = this.#clock.now() + commitMs
    for (let before = -1; this.#gathering.count > before;) {
      before = this.#gathering.count
      await this.#turn()
      if (!this.#isSmall || this.#gathering.count >= expected || this.#clock.now() >= untilMs) return
    }
  }

  #turn(): Promise<void> {
    return new Promise((resolve) => this.#clock.later(resolve))
  }

  async #commit(group: Group): Promise<void> {
    try {
      if (group.count > 0) await this.#tail.write(group, () => this.#notifyWritten(group))
    } catch (error) {
      this.#refuseAll(group, Fault.is(error) ? error : failed('log', error))
      return
    }
    const from = group.firstPosition
    const to = from + group.count
    if (group.count > 0) {
      this.#waitingBytes -= group.recordBytes
      this.#guarded(() => this.onDurable(from, to), undefined)
    }
    this.#complete(group, undefined)
    group.clear()
    if (group.isReusable) this.#spare = group
  }

  /**
   * Fails all queued appends too, because a record must not be stored without its predecessor. Their positions are
   * reused.
   */
  #refuseAll(group: Group, fault: Fault): void {
    const refused = [group, ...this.#waiting, this.#gathering]
    this.#waiting = []
    this.#gathering = new Group()
    this.#waitingBytes = 0
    this.#nextPosition = this.#tail.tip
    for (const one of refused) this.#complete(one, fault)
  }

  #notifyWritten({ writtenCallbacks: writtens }: Group): void {
    for (const written of writtens) this.#guarded(written, undefined)
  }

  #complete(group: Group, fault: Fault | undefined): void {
    for (const done of group.doneCallbacks) this.#guarded(done, fault)
  }

  /** Rethrows asynchronously, so that one failing callback does not block the rest. */
  #guarded<T>(call: (value: T) => void, value: T): void {
    try {
      call(value)
    } catch (error) {
      this.#clock.soon(() => {
        throw error
      })
    }
  }
}

function isOverlong({ id }: Append, tagBytes: number): boolean {
  return tagBytes > tagBytesMax || id.length > idLengthMax
}

function overlong(append: Append, tagBytes: number): Fault {
  return new Fault(
    'record-too-large',
    `Cannot append ${describeRecord(append)}: its tags have ${tagBytes} bytes and its name ${append.id.length}, ${tagBytesMax} and ${idLengthMax} are allowed`,
    { hint: 'Give it fewer or shorter tags.', details: { tagBytes, idLength: append.id.length } },
  )
}
