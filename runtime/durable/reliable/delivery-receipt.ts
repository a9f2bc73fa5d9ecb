// Marks a message as handled in its handler's own commit. Until then the message is redelivered.
import { hasTrait } from '../../faults/declaration.ts'
import { failureKind, handlerFault, reportsBug } from '../../handlers/failure-kind.ts'
import { writeLetters } from './stored-letters.ts'
import { stuckFaultOf } from './stuck-work.ts'
import { Fault } from '../../faults/fault.ts'
import { predates } from '../keys/id-secret.ts'
import type { StuckFault } from '../../contracts/stuck.ts'
import type { Cell } from '../../cell/cell.ts'
import type { FaultKind } from '../../faults/fault-table.ts'
import type { Receipt, Origin, Outcome } from '../../protocol/envelope.ts'
import type { Directive } from '../../definitions/supervision.ts'
import type { DurableContext, Staged } from '../durable-context.ts'

/** Failed attempts after which a reliable message or durable timer of `defineActor` is stuck, unless it sets `triesMax`. */
export const deliveryTriesDefault = 3
/** Attempt counters per actor; the least recently failed is evicted. */
export const deliveriesTriedMax = 1_000

/** Records that one message has been handled. */
export interface Mark {
  /** Key of the receiver's attempt counter. */
  readonly key: string
  /** The name of the handler. */
  readonly name: string
  /** Of a timer. */
  readonly dueMs?: number
  readonly mayRunAhead: boolean
  /** Whether the message is delivered again after its handler has met an outage. */
  readonly retriesOutages: boolean
  /** A refusal does not end the message, so it is not marked. */
  readonly outlastsFailure?: boolean
  /** Adds the mark to a durable actor's next commit. */
  stage(staged: Staged): void
  /** Records the mark for a non-durable actor. */
  recordInMemory(): void
  readonly isRecorded: boolean
  /** Adds a dead letter to the commit that marks a refusal. */
  stageLetter?(staged: Staged, fault: StuckFault): void
  /** The handler has succeeded and its record is durable. Not called if the actor runs ahead. */
  committed?(): Promise<void>
  /** The attempt has ended with this fault, and the mark is not recorded. */
  unhandled?(fault: Fault): void
  /** The message was handled or quarantined. */
  done(): void
  /** The message must be redelivered soon. */
  failed(outage: Fault | undefined): void
  /** The message waits for a fix. */
  stuck(fault: StuckFault): void
}

/** The failures of unfinished messages. They survive restarts, but not a passivation or a move. */
export type Tries = Map<
  string,
  {
    readonly count: number
    readonly atMs: number
    readonly stuck: StuckFault | undefined
    /** The error was thrown on purpose, as for the outage of another service, so it may end without a fix. */
    readonly mayPass: boolean
  }
>

/** What becomes of a message whose handler has failed. */
type Verdict =
  | { readonly type: 'refused' | 'poisoned' }
  | { readonly type: 'retried'; readonly outage?: Fault }
  | { readonly type: 'stuck'; readonly fault: StuckFault }

export class DeliveryReceipt implements Origin, Receipt {
  readonly isAsk = false
  readonly wanted = true
  readonly cause = undefined
  isStored = false
  readonly #cell: Cell
  readonly #mark: Mark
  readonly #tries: Tries
  readonly #incarnation: number
  readonly #durable: DurableContext | undefined
  #verdict: Verdict | undefined = undefined

  constructor(cell: Cell, mark: Mark, tries: Tries) {
    this.#cell = cell
    this.#mark = mark
    this.#tries = tries
    this.#incarnation = cell.incarnation
    this.#durable = cell.extrasIfAny?.durable
    this.stage()
  }

  get receipt(): Receipt {
    return this
  }

  get id(): string {
    return this.#mark.key
  }

  /** The key of a reliable message has its sender's random id, which is a secret already. */
  ignoresSecret(secret: string): boolean {
    const { dueMs } = this.#mark
    return dueMs === undefined || predates(dueMs, secret)
  }

  get mayRunAhead(): boolean {
    return this.#mark.mayRunAhead
  }

  get willBeRedelivered(): boolean {
    return !this.#mark.isRecorded
  }

  get isPoisoned(): boolean {
    return this.#verdict?.type === 'poisoned'
  }

  get isLastTry(): boolean {
    const tries = (this.#tries.get(this.#mark.key)?.count ?? 0) + 1
    return tries >= (this.#cell.definition.spec.triesMax ?? deliveryTriesDefault)
  }

  abandon(): void {
    if (this.#verdict === undefined) this.#countTry(undefined)
    this.#verdict ??= { type: 'retried' }
  }

  stage(): void {
    if (this.#durable !== undefined) this.#mark.stage(this.#durable.stage())
  }

  async complete(outcome: Outcome): Promise<unknown> {
    const durable = this.#durable
    const cell = this.#cell
    const asks = durable?.atomic?.open?.asks
    await durable?.settle('error' in outcome)
    if (!('error' in outcome)) {
      if (this.#mark.committed !== undefined) await this.#mark.committed()
      return outcome.reply
    }
    const { error } = outcome
    if (durable === undefined || cell.incarnation !== this.#incarnation) throw error
    const directive = cell.host.supervision.directive(cell, error)
    if (this.#isFinalFailure(error, directive)) {
      if (this.#mark.outlastsFailure !== true) await this.#recordFailure(durable, error)
    } else if (this.#hasUnsavedChanges(error, directive)) {
      durable.saveRefused(error)
      await durable.settle(true)
    } else if (this.#verdict?.type === 'stuck') await asks?.store(durable, error)
    throw error
  }

  failed(error: unknown, directive: Directive): void {
    if (this.#durable === undefined && this.#isFinalFailure(error, directive)) this.#mark.recordInMemory()
  }

  settle(): void {
    if (this.#durable === undefined) this.#mark.recordInMemory()
    this.#end()
  }

  refuse(fault: Fault): void {
    if (!this.#mark.isRecorded) this.#mark.unhandled?.(fault)
    this.#end()
  }

  async #recordFailure(durable: DurableContext, error: unknown): Promise<void> {
    const [cell, mark] = [this.#cell, this.#mark]
    this.stage()
    const hasLetter = this.#verdict?.type === 'refused' && mark.stageLetter !== undefined
    if (hasLetter)
      mark.stageLetter?.(durable.stage(), stuckFaultOf(handlerFault(error, mark.name, cell.path)))
    await durable.settle(false)
    this.isStored = hasLetter
    if (hasLetter) await writeLetters(cell, durable)
  }

  #end(): void {
    const verdict = this.#verdict
    if (this.#mark.isRecorded) {
      this.#tries.delete(this.#mark.key)
      this.#mark.done()
    } else if (verdict?.type === 'stuck') this.#mark.stuck(verdict.fault)
    else this.#mark.failed(verdict?.type === 'retried' ? verdict.outage : undefined)
  }

  /** An actor that is not restarted would make the changes of the failed attempt a second time. */
  #hasUnsavedChanges(error: unknown, directive: Directive): error is Fault {
    const { definition } = this.#cell
    if (!definition.keepsState || definition.isAtomic || !definition.understands(this.#mark.name))
      return false
    return (
      directive === 'resume' &&
      !this.#mark.isRecorded &&
      (this.#kindOf(error, directive) === 'bug' || isOverload(error))
    )
  }

  #isFinalFailure(error: unknown, directive: Directive): boolean {
    if (this.#mark.isRecorded || this.#verdict !== undefined) return false
    this.#verdict = this.#judge(error, directive)
    return this.#verdict.type === 'refused' || this.#verdict.type === 'poisoned'
  }

  #judge(error: unknown, directive: Directive): Verdict {
    const { definition, path } = this.#cell
    const kind = this.#kindOf(error, directive)
    if (kind === 'refusal') return { type: 'refused' }
    const fault = handlerFault(error, this.#mark.name, path)
    if (hasTrait(fault, 'journal')) return { type: 'retried' }
    if (kind === 'outage')
      return this.#mark.retriesOutages || isOverload(fault)
        ? { type: 'retried', outage: fault }
        : { type: 'refused' }
    const { isLastTry } = this
    const givesUp = definition.spec.triesMax !== undefined
    // An entity has undone the attempt, so it need not limit them.
    const isStuck = !givesUp && (isLastTry || definition.isAtomic)
    const stuck = isStuck ? stuckFaultOf(fault) : undefined
    this.#countTry(stuck, !reportsBug(fault))
    if (stuck !== undefined) return { type: 'stuck', fault: stuck }
    return { type: isLastTry ? 'poisoned' : 'retried' }
  }

  #kindOf(error: unknown, directive: Directive): FaultKind {
    const { definition, behaviour } = this.#cell
    const { name } = this.#mark
    // A behaviour that lacks a message of its definition declines it on purpose.
    const isDeclined =
      directive === 'resume' && definition.understands(name) && behaviour.find(name) === undefined
    // `triesMax` counts an actor's own failures, and not those of another actor that it has asked.
    const isPassedOn =
      directive === 'resume' &&
      definition.spec.triesMax !== undefined &&
      Fault.is(error) &&
      error.code === 'handler-failed'
    if (isDeclined || isPassedOn) return 'refusal'
    // Nobody waits for this refusal, so the message stays with its sender, which lists it.
    if (
      this.#cell.atomic?.isMissing === true &&
      Fault.is(error) &&
      error.code === 'entity-unknown' &&
      !definition.creates?.has(name)
    )
      return 'bug'
    return failureKind(error, directive)
  }

  #countTry(stuck: StuckFault | undefined, mayPass = false): void {
    const { key } = this.#mark
    const count = (this.#tries.get(key)?.count ?? 0) + 1
    // Reinsert to refresh the LRU position.
    this.#tries.delete(key)
    this.#tries.set(key, { count, atMs: this.#cell.host.clock.now(), stuck, mayPass })
    const [oldest] = this.#tries.keys()
    if (this.#tries.size > deliveriesTriedMax && oldest !== undefined) this.#tries.delete(oldest)
  }
}

/** Shedding a handler's ask must not end the stored work that the handler was doing. */
function isOverload(error: unknown): boolean {
  return Fault.is(error) && error.details?.['isOverload'] === true
}
