// C-FENCE: after an owner recovers, earlier owners cannot append, and each sequence number is used once.
import { describeRecord } from '../history/journal-history.ts'
import { broken, kept } from './verdict.ts'
import type { Attempted, Claimed, JournalHistory } from '../history/journal-history.ts'
import type { Verdict } from './verdict.ts'

/** Guarantee P1: a lower epoch never writes. */
export function checkFence(history: JournalHistory): Verdict {
  const fence = new Fence()
  for (const event of history) {
    const reason = fence.take(event)
    if (reason !== undefined) return broken(reason)
  }
  return kept(fence.claimCount, 'claims')
}

class Fence {
  readonly #attempts = new Map<number, Attempted>()
  readonly #durable = new Map<string, Attempted>()
  /** The current claim per actor. */
  readonly #claims = new Map<string, Pick<Claimed, 'epoch' | 'seq'>>()
  /** Pending or durable appends, by epoch and actor. */
  readonly #used = new Map<string, Set<number>>()
  /** Per actor, the highest epoch with an append of unknown outcome. */
  readonly #uncertain = new Map<string, number>()
  /** Uncertain epochs that were claimed again. The journal must accept no appends for them until it is reopened. */
  readonly #reclaimed = new Set<string>()
  /** The highest epoch at the time when a claim was made. */
  readonly #floors = new Map<number, number>()
  claimCount = 0

  take(event: JournalHistory[number]): string | undefined {
    switch (event.type) {
      case 'attempted':
        this.#attempts.set(event.attempt, event)
        this.#use(event)
        return undefined
      case 'claiming':
        this.#floors.set(event.claim, this.#claims.get(event.id)?.epoch ?? 0)
        return undefined
      case 'claimed':
        return this.#claimed(event)
      case 'reopened':
        this.#reopen()
        return undefined
      case 'followed':
        return undefined
      case 'answered': {
        const attempt = this.#attempts.get(event.attempt)
        if (attempt === undefined) return `attempt ${event.attempt} was answered and never made`
        if (event.how === 'safe') return this.#kept(attempt)
        this.#used.get(usedKey(attempt))?.delete(event.attempt)
        if (event.how === 'unknown') this.#uncertain.set(attempt.id, attempt.epoch)
        return undefined
      }
    }
  }

  /** Only durable records survive a reopen. */
  #reopen(): void {
    for (const known of [this.#claims, this.#used, this.#uncertain, this.#reclaimed]) known.clear()
    for (const attempt of this.#durable.values()) {
      const { id, epoch, seq } = attempt
      this.#use(attempt)
      if (epoch >= (this.#claims.get(id)?.epoch ?? 0)) this.#claims.set(id, { epoch, seq })
    }
  }

  #use(attempt: Attempted): void {
    const key = usedKey(attempt)
    this.#used.set(key, (this.#used.get(key) ?? new Set()).add(attempt.attempt))
  }

  #claimed(claimed: Claimed): string | undefined {
    const { id, epoch, claim } = claimed
    this.claimCount++
    const floor = this.#floors.get(claim) ?? 0
    const last = this.#claims.get(id)
    // An epoch without writes may be reused, as may a lower one.
    const isAgain = epoch <= floor || epoch === last?.epoch
    if (isAgain && this.#hasWritten(id, epoch))
      return `"${id}" was claimed by epoch ${epoch} after epoch ${floor}`
    if (isAgain && epoch <= (this.#uncertain.get(id) ?? 0)) this.#reclaimed.add(usedKey(claimed))
    if (last === undefined || epoch > last.epoch || epoch <= floor) this.#claims.set(id, claimed)
    return undefined
  }

  /** Whether a record may exist at this epoch or higher. */
  #hasWritten(id: string, epoch: number): boolean {
    const condition = (number: number): boolean => {
      const attempt = this.#attempts.get(number)
      return attempt?.id === id && attempt.epoch >= epoch
    }
    return this.#used.values().some((attempts) => attempts.values().some(condition))
  }

  /** An acknowledgement may follow a newer claim, provided that the claim recovered the record. */
  #kept(attempt: Attempted): string | undefined {
    const { id, epoch, seq, kind } = attempt
    if (this.#reclaimed.has(usedKey(attempt)))
      return `${describeRecord(id, attempt)} is durable, but that epoch had an unknown outcome when it was claimed again`
    const claim = this.#claims.get(id)
    if (claim === undefined || epoch > claim.epoch)
      return `${describeRecord(id, attempt)} is durable, and that epoch has claimed nothing`
    if (epoch < claim.epoch && seq > claim.seq)
      return `${describeRecord(id, attempt)} is durable, and epoch ${claim.epoch} had found ${claim.seq} as the last number`
    if (kind === 'snapshot') return undefined
    const key = `${seq} ${id}`
    const twin = this.#durable.get(key)
    this.#durable.set(key, attempt)
    return twin === undefined
      ? undefined
      : `${describeRecord(id, attempt)} is durable, and so is ${describeRecord(id, twin)}`
  }
}

function usedKey({ epoch, id }: Pick<Claimed, 'epoch' | 'id'>): string {
  return `${epoch} ${id}`
}
