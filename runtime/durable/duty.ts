// Marks a message as handled in its handler's own commit. Until then the message is redelivered.
import { Fault } from '../fault.ts'
import type { Cell } from '../cell.ts'
import type { DutyOf, Origin, Outcome } from '../envelope.ts'
import type { Directive } from '../supervision.ts'
import type { DurableLife, Staged } from './durable-life.ts'

/** Default attempts for a reliable message or durable timer firing. */
export const dutyTriesDefault = 3
/** Attempt counters per actor; the least recently failed is evicted. */
export const dutiesTriedMax = 1_000

/** Records that one message has been handled. */
export interface Mark {
  /** Key of the receiver's attempt counter. */
  readonly key: string
  /** Adds the mark to a durable actor's next commit. */
  stage(staged: Staged): void
  /** Records the mark for a non-durable actor. */
  keep(): void
  readonly isKept: boolean
  /** The message was handled or quarantined. */
  done(): void
  /** The message must be redelivered. */
  failed(): void
}

/** Attempt counts of unfinished messages; survives restarts. */
export type Tries = Map<string, number>

export class Duty implements Origin, DutyOf {
  readonly isAsk = false
  readonly wanted = true
  readonly cause = undefined
  readonly #cell: Cell
  readonly #mark: Mark
  readonly #tries: Tries
  readonly #life: number
  readonly #durable: DurableLife | undefined
  /** Marked as handled because every attempt failed. */
  #isGivenUp = false
  #isCounted = false

  constructor(cell: Cell, mark: Mark, tries: Tries) {
    this.#cell = cell
    this.#mark = mark
    this.#tries = tries
    this.#life = cell.life
    this.#durable = cell.rareIfAny?.durable
    this.stage()
  }

  get duty(): DutyOf {
    return this
  }

  get isSentAgain(): boolean {
    return !this.#mark.isKept
  }

  get isPoisoned(): boolean {
    return this.#isGivenUp
  }

  stage(): void {
    if (this.#durable !== undefined) this.#mark.stage(this.#durable.stage())
  }

  async ends(outcome: Outcome): Promise<unknown> {
    const durable = this.#durable
    const cell = this.#cell
    await durable?.settle('error' in outcome)
    if (!('error' in outcome)) return outcome.reply
    const { error } = outcome
    if (durable === undefined || cell.life !== this.#life) throw error
    if (this.#isOverAfter(error, cell.host.supervision.directive(cell, error))) {
      this.stage()
      await durable.settle(false)
    }
    throw error
  }

  failed(error: unknown, directive: Directive): void {
    if (this.#durable === undefined && this.#isOverAfter(error, directive)) this.#mark.keep()
  }

  settle(): void {
    if (this.#durable === undefined) this.#mark.keep()
    this.#end()
  }

  refuse(): void {
    this.#end()
  }

  #end(): void {
    if (!this.#mark.isKept) {
      this.#mark.failed()
      return
    }
    this.#tries.delete(this.#mark.key)
    this.#mark.done()
  }

  /** An expected failure is final; others are retried up to the limit. */
  #isOverAfter(error: unknown, directive: Directive): boolean {
    if (this.#mark.isKept || this.#isCounted) return false
    this.#isCounted = true
    if (isOfJournal(error)) return false
    if (directive === 'resume') return true
    const tries = this.#countTry(this.#mark.key)
    this.#isGivenUp = tries >= (this.#cell.definition.spec.triesMax ?? dutyTriesDefault)
    return this.#isGivenUp
  }

  #countTry(key: string): number {
    const tries = (this.#tries.get(key) ?? 0) + 1
    // Reinsert to refresh the LRU position.
    this.#tries.delete(key)
    this.#tries.set(key, tries)
    const [oldest] = this.#tries.keys()
    if (this.#tries.size > dutiesTriedMax && oldest !== undefined) this.#tries.delete(oldest)
    return tries
  }
}

/** Journal faults are not the message's fault and do not count as attempts. */
function isOfJournal(error: unknown): boolean {
  return Fault.is(error) && error.code.startsWith('journal-')
}
