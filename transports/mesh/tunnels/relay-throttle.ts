// Limits the rate of relayed traffic with token buckets. Data over the limit waits here, and the end-to-end window of
// its connection then stops the sender, so nothing is dropped.
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'

/** Bytes a second that a node relays from each trusted neighbour, and for all untrusted neighbours together. */
export const meshRelayBytesPerSecondDefault = 67_108_864
/** The lowest relay quota. At this rate, a full window already delays a connection's heartbeats by a second. */
export const meshRelayBytesPerSecondMin = 1_048_576
/** A full bucket holds this much of the quota. */
const burstMs = 1_000
const refillEveryMs = 10
/** Smaller chunks are joined, so that a queue's memory stays proportional to its bytes. */
const joinedBytes = 4_096

interface Bucket {
  bytes: number
  atMs: number
  /** Queues with waiting data. */
  readonly backlog: Set<ThrottledQueue>
  alarm: Alarm | undefined
}

export interface QueueTarget {
  write(bytes: Uint8Array): void
  /** All waiting data has been written. */
  emptied(): void
}

export class RelayThrottle {
  readonly bytesPerSecond: number
  /** Bytes that had to wait for the quota. */
  throttledBytes = 0
  readonly #clock: Clock
  /** Buckets outlive connections, so that reconnecting does not refill one. */
  readonly #buckets = new Map<string, Bucket>()

  constructor(clock: Clock, bytesPerSecond: number) {
    this.#clock = clock
    this.bytesPerSecond = bytesPerSecond
  }

  /** Creates the queue for one direction of a connection. Queues with the same account share a quota. */
  open(account: string, target: QueueTarget): ThrottledQueue {
    // A full bucket is the same as none.
    for (const [key, bucket] of this.#buckets)
      if (bucket.alarm === undefined && this.#refill(bucket) >= this.#capacity) this.#buckets.delete(key)
    const queue: ThrottledQueue = new ThrottledQueue(target, (bytes) => this.#admit(account, queue, bytes))
    return queue
  }

  get #capacity(): number {
    return (this.bytesPerSecond * burstMs) / 1_000
  }

  /** Charges bytes that may pass now. Otherwise schedules the queue and returns false. */
  #admit(account: string, queue: ThrottledQueue, bytes: number): boolean {
    let bucket = this.#buckets.get(account)
    if (bucket === undefined) {
      bucket = { bytes: this.#capacity, atMs: this.#clock.now(), backlog: new Set(), alarm: undefined }
      this.#buckets.set(account, bucket)
    }
    if (bucket.backlog.size === 0 && this.#refill(bucket) >= bytes) {
      bucket.bytes -= bytes
      return true
    }
    this.throttledBytes += bytes
    bucket.backlog.add(queue)
    this.#schedule(bucket)
    return false
  }

  #refill(bucket: Bucket): number {
    const nowMs = this.#clock.now()
    const earned = ((nowMs - bucket.atMs) / 1_000) * this.bytesPerSecond
    bucket.bytes = Math.min(this.#capacity, bucket.bytes + earned)
    bucket.atMs = nowMs
    return bucket.bytes
  }

  #schedule(bucket: Bucket): void {
    bucket.alarm ??= this.#clock.alarm(this.#clock.now() + refillEveryMs, () => {
      bucket.alarm = undefined
      this.#release(bucket)
      if (bucket.backlog.size > 0) this.#schedule(bucket)
    })
  }

  /** Gives each queue an equal share. The shortest go first and leave the rest of theirs to the others. */
  #release(bucket: Bucket): void {
    this.#refill(bucket)
    const queues = [...bucket.backlog].toSorted((a, b) => a.waitingBytes - b.waitingBytes)
    for (const [index, queue] of queues.entries()) {
      const bytes = Math.min(queue.waitingBytes, Math.floor(bucket.bytes / (queues.length - index)))
      bucket.bytes -= bytes
      if (bytes === queue.waitingBytes) bucket.backlog.delete(queue)
      queue.release(bytes)
    }
  }
}

export class ThrottledQueue {
  waitingBytes = 0
  readonly #target: QueueTarget
  readonly #admit: (bytes: number) => boolean
  #chunks: Uint8Array[] = []

  constructor(target: QueueTarget, admit: (bytes: number) => boolean) {
    this.#target = target
    this.#admit = admit
  }

  /** Copies the bytes, and writes them now or when the quota allows. */
  push(bytes: Uint8Array): void {
    if (this.#admit(bytes.byteLength)) return this.#target.write(new Uint8Array(bytes))
    const last = this.#chunks.at(-1)
    const isJoined = last !== undefined && last.byteLength + bytes.byteLength <= joinedBytes
    if (isJoined) this.#chunks.pop()
    this.#chunks.push(new Uint8Array(isJoined ? Buffer.concat([last, bytes]) : bytes))
    this.waitingBytes += bytes.byteLength
  }

  /** Writes this many of the waiting bytes. */
  release(bytes: number): void {
    for (let left = bytes; left > 0;) {
      const chunk = this.#chunks.shift()
      if (chunk === undefined) return
      const part = chunk.subarray(0, left)
      if (part.byteLength < chunk.byteLength) this.#chunks.unshift(chunk.subarray(left))
      left -= part.byteLength
      this.waitingBytes -= part.byteLength
      this.#target.write(part)
    }
    if (bytes > 0 && this.waitingBytes === 0) this.#target.emptied()
  }

  discard(): void {
    this.#chunks = []
    this.waitingBytes = 0
  }
}
