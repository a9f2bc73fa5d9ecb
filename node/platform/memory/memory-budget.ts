// The one budget for what clients can make the main thread hold: caches, unsent output, requests and the data of reads.
//
// When it is exceeded, the caches shrink first. Then the clients that have stopped reading are dropped, beginning with
// the one that has read nothing for longest. If there is still no room, the request is refused.
//
// Replies to requests that have already run cannot be refused. They may exceed the budget by half, and beyond that a
// client is dropped however recently it has read.
import { Fault } from '../../../runtime/faults/fault.ts'
import { invariant } from '../../../runtime/base/invariant.ts'
import { clientMemoryBytes } from './worker-limits.ts'

/** Data that can be read again. Its methods must not call the budget. */
export interface BudgetedCache {
  /** An estimate of the heap that it holds. It is read often, so keep a running total. */
  readonly bytes: number
  /** Evicts entries until `bytes` is at most `bytesMax`, or until nothing more can be evicted. */
  shrink(bytesMax: number): void
}

/** A connection with output that its client has yet to read. */
export interface BudgetedOutput {
  /** When the client last read something, or had nothing to read. */
  readonly readMs: number
  /** Looks at the connection again, and returns the memory that its output holds. */
  measure(): number
  drop(): void
}

/** A client that has read nothing for this long is dropped when the memory for clients runs out. */
export const stalledClientMs = 2_000
/**
 * Shares of the budget. Small requests of quiet clients may use the `reserve`, so that others cannot lock them out. So may
 * the one read that holds most of the budget.
 */
const shares = { caches: 0.5, reserve: 1.75, output: 1.5 }
/** Measuring visits every connection that has written since the last time. */
const measureEveryMs = 10

export class MemoryBudget {
  readonly capacityBytes: number
  readonly #now: () => number
  readonly #caches = new Set<BudgetedCache>()
  /** The bytes of each when it was last measured. A client may have read them since. */
  readonly #outputs = new Map<BudgetedOutput, number>()
  #outputBytes = 0
  #reservedBytes = 0
  #measuredMs: number | undefined

  constructor(capacityBytes: number, now: () => number = () => performance.now()) {
    this.capacityBytes = capacityBytes
    this.#now = now
  }

  get usedBytes(): number {
    return this.#reservedBytes + this.#outputBytes + this.#cacheBytes
  }

  /** Returns the function that removes the cache. Call `trimCaches` whenever the cache has grown. */
  addCache(cache: BudgetedCache): () => void {
    this.#caches.add(cache)
    return () => void this.#caches.delete(cache)
  }

  /** Shrinks the caches, each by the same share, to what clients leave of the budget, and to at most half of it. */
  trimCaches(): void {
    if (this.usedBytes > this.capacityBytes) this.#measureOutputs()
    this.#shrinkCaches(0)
  }

  /**
   * Takes memory for a request or a read, unless there is no room for it. Give it back with `release`.
   * @param priority `quiet`: it may use the reserve · `always`: it is never refused
   */
  reserve(bytes: number, priority: 'normal' | 'quiet' | 'always' = 'normal'): boolean {
    this.#makeRoom(bytes)
    const limitBytes = this.capacityBytes * (priority === 'quiet' ? shares.reserve : 1)
    if (priority !== 'always' && this.usedBytes + bytes > limitBytes) return false
    this.#reservedBytes += bytes
    return true
  }

  release(bytes: number): void {
    this.#reservedBytes -= bytes
    invariant(this.#reservedBytes >= 0, 'More memory was released than reserved')
  }

  /** Call it after each write to a client, and with 0 when its connection has closed. It may drop any client. */
  setOutput(output: BudgetedOutput, bytes: number): void {
    this.#record(output, bytes)
    if (bytes === 0 || this.usedBytes <= this.capacityBytes) return
    this.#makeRoom(0)
    const limitBytes = shares.output * this.capacityBytes
    // One reply that is larger than the budget can still be sent.
    const isOver = (): boolean =>
      this.#outputs.size > 1 && this.#outputBytes + this.#reservedWithin > limitBytes
    if (!isOver()) return
    this.#measureOutputs(true)
    this.#dropWhile(isOver)
  }

  /** Requests in the reserve are no reason to drop a client that reads. */
  get #reservedWithin(): number {
    return Math.min(this.#reservedBytes, this.capacityBytes)
  }

  get #cacheBytes(): number {
    let bytes = 0
    for (const cache of this.#caches) bytes += cache.bytes
    return bytes
  }

  #makeRoom(bytes: number): void {
    const isOver = (): boolean => this.usedBytes + bytes > this.capacityBytes
    if (!isOver()) return
    const isMeasured = this.#measureOutputs()
    this.#shrinkCaches(bytes)
    const stalledSinceMs = this.#now() - stalledClientMs
    if (isMeasured) this.#dropWhile(({ readMs }) => readMs <= stalledSinceMs && isOver())
  }

  #shrinkCaches(neededBytes: number): void {
    const leftBytes = this.capacityBytes - this.#reservedBytes - this.#outputBytes - neededBytes
    const allowedBytes = Math.max(0, Math.min(leftBytes, shares.caches * this.capacityBytes))
    const cacheBytes = this.#cacheBytes
    if (cacheBytes <= allowedBytes) return
    for (const cache of this.#caches) cache.shrink(Math.floor((cache.bytes * allowedBytes) / cacheBytes))
  }

  /** Returns false if the last measurement is too recent. */
  #measureOutputs(isUrgent: boolean = false): boolean {
    const nowMs = this.#now()
    if (!isUrgent && this.#measuredMs !== undefined && nowMs - this.#measuredMs < measureEveryMs) return false
    this.#measuredMs = nowMs
    for (const output of this.#outputs.keys()) this.#record(output, output.measure())
    return true
  }

  #dropWhile(mustGo: (output: BudgetedOutput) => boolean): void {
    for (const output of [...this.#outputs.keys()].toSorted((a, b) => a.readMs - b.readMs)) {
      if (!mustGo(output)) return
      this.#record(output, 0)
      output.drop()
    }
  }

  #record(output: BudgetedOutput, bytes: number): void {
    this.#outputBytes += bytes - (this.#outputs.get(output) ?? 0)
    if (bytes === 0) this.#outputs.delete(output)
    else this.#outputs.set(output, bytes)
  }
}

/** The nodes and servers of one process share its heap. */
export const memoryBudget: MemoryBudget = new MemoryBudget(clientMemoryBytes())

/** The refusal of a request for which the budget has no room. Clients retry it like an overload. */
export function memoryRefusal(attempt: string = 'read the request'): Fault {
  return new Fault(
    'requests-full',
    `Cannot ${attempt}: other requests and unsent replies use the memory for clients`,
    {
      hint: 'It had no effect. Retry in a second, or send fewer large requests at once.',
      details: { status: 429, isTransient: true, isOverload: true, retryAfterMs: 250 },
    },
  )
}
