// Limits the bytes of large records that a node's actors have in flight, so that a burst waits for the disk instead of
// filling the journal's buffers. Small records need no permit, so they never wait behind large ones.
import type { Alarm, Clock } from '../../contracts/clock.ts'
import type { Journal, WritePermit } from '../../contracts/journal.ts'

/** A record of this size needs a permit. */
export const largeRecordBytes = 16_384
/** A record of this size needs one while its thread has `mediumBytesMost` of such records under way. */
const mediumRecordBytes = 2_048
const mediumBytesMost = 262_144
/** An entity's permit covers records until they reach this size together. */
export const permitBytesMost = 1_048_576
const budgetBytes = 4_194_304
/** Without progress for this long, all that wait go ahead. The journal's own limits then report the stalled disk. */
const stallMs = 3_000

const budgets = new WeakMap<Journal, WriteBudget>()

const mediumBytes = new WeakMap<Journal, number>()

export const isMedium = (bytes: number): boolean => bytes >= mediumRecordBytes && bytes < largeRecordBytes

/** Counts a medium record from its append until its end. @returns whether there are so many that they need permits */
export function addMediumBytes(journal: Journal, bytes: number): boolean {
  const sum = (mediumBytes.get(journal) ?? 0) + bytes
  mediumBytes.set(journal, sum)
  return sum > mediumBytesMost
}

export function requestPermit(journal: Journal, clock: Clock, bytes: number): WritePermit {
  if (journal.permit !== undefined) return journal.permit(bytes)
  const budget = budgets.get(journal) ?? new WriteBudget(journal, clock)
  budgets.set(journal, budget)
  return budget.request(bytes)
}

interface Request {
  readonly bytes: number
  grant(): void
}

class WriteBudget {
  readonly #journal: Journal
  readonly #clock: Clock
  readonly #waiting = new Set<Request>()
  #grantedBytes = 0
  #awaitsIndex = false
  #stall: Alarm | undefined

  constructor(journal: Journal, clock: Clock) {
    this.#journal = journal
    this.#clock = clock
  }

  request(bytes: number): WritePermit {
    const { promise, resolve } = Promise.withResolvers<void>()
    const request = { bytes, grant: resolve }
    this.#waiting.add(request)
    this.#grantWhatFits()
    return {
      granted: this.#waiting.has(request) ? promise : undefined,
      end: () => {
        if (!this.#waiting.delete(request)) this.#grantedBytes -= bytes
        this.#grantWhatFits()
      },
    }
  }

  #grantWhatFits(): void {
    for (const request of this.#waiting) {
      const fits = this.#grantedBytes === 0 || this.#grantedBytes + request.bytes <= budgetBytes
      if (!fits || this.#isIndexBehind()) break
      this.#grant(request)
    }
    if (this.#waiting.size === 0) return
    this.#stall ??= this.#clock.alarm(this.#clock.now() + stallMs, () => {
      this.#stall = undefined
      for (const request of this.#waiting) this.#grant(request)
    })
  }

  #grant(request: Request): void {
    this.#waiting.delete(request)
    this.#grantedBytes += request.bytes
    this.#stall?.cancel()
    this.#stall = undefined
    request.grant()
  }

  #isIndexBehind(): boolean {
    if (this.#awaitsIndex) return true
    const indexed = this.#journal.whenIndexed?.()
    this.#awaitsIndex = indexed !== undefined
    void indexed?.then(() => {
      this.#awaitsIndex = false
      return this.#grantWhatFits()
    })
    return this.#awaitsIndex
  }
}
