// What one message of an entity has done so far. Nothing of it leaves before the message commits.
import { transactionInvalid } from '../../protocol/transaction-messages.ts'
import { HandlerAsks } from '../keys/handler-asks.ts'
import { Fault } from '../../faults/fault.ts'
import type { Cell } from '../../cell/cell.ts'
import type { VolatileEffect } from '../../protocol/volatile-effect.ts'
import type { JournalEvent } from '../../contracts/commit.ts'
import type { Envelope } from '../../protocol/envelope.ts'
import type { Gate, HandlerAsk, Output, OutputGate } from '../../messaging/output-gate.ts'
import type { AssignmentWatch } from './assignment-watch.ts'

export interface MessageOwner {
  readonly gate: OutputGate
  /** Whether the state differs from the committed one. */
  readonly isStateChanged: boolean
  readonly isLocked: boolean
}

export class OpenMessage implements Gate {
  /** In a transaction, its latest message. */
  envelope: Envelope
  events: JournalEvent[] | undefined = undefined
  /** Timers, tasks and the like, which start when it commits. */
  effects: (() => void)[] | undefined = undefined
  /** The effects and tells, as data. */
  described: VolatileEffect[] | undefined = undefined
  forgets = false
  /** The state at the message's start, until the handler first looks at it. */
  unseen: { readonly state: unknown } | undefined = undefined
  /** While a handler has the state of an entity with nothing stored. */
  watch: AssignmentWatch | undefined = undefined
  hasUsedResources = false
  /** It has created the entity, and now runs `recovered` and `started`. */
  isInStartHook = false
  /** The state must be stored even if it is unchanged, because that makes the entity exist. */
  creates = false
  /** It runs although the entity does not exist, and must not bring it back. */
  staysMissing = false
  /** A saved state as `forget` left it, encoded. */
  emptyState: Uint8Array | undefined = undefined
  /** It has sent a reliable message or changed a durable timer. */
  hasStaged = false
  /** The names of the messages that a transaction has sent. */
  enlisted: Set<string> | undefined = undefined
  /** Why it cannot commit, whatever its handler returns. */
  failure: { readonly error: unknown } | undefined = undefined
  asks: HandlerAsks | undefined = undefined
  readonly #owner: MessageOwner
  #outputs: Output[] | undefined = undefined
  #status: 'open' | 'committed' | 'undone' = 'open'

  constructor(owner: MessageOwner, envelope: Envelope) {
    this.#owner = owner
    this.envelope = envelope
  }

  /** Apart from a change of a saved state. */
  get hasEffects(): boolean {
    return this.forgets || this.hasStaged || (this.events ?? this.effects ?? this.#outputs) !== undefined
  }

  get isUndone(): boolean {
    return this.#status === 'undone'
  }

  hold(output: Output, described?: VolatileEffect): void {
    if (this.#status === 'open' && described !== undefined) (this.described ??= []).push(described)
    if (this.#status === 'open') (this.#outputs ??= []).push(output)
    else if (this.#status === 'committed') this.#owner.gate.hold(output)
    else output(this.#undone())
  }

  copy<T>(value: T): T {
    return this.#owner.gate.copy(value)
  }

  /** A request would show a change that may be undone, or overtake a tell. */
  forRequest(attempt: string): OutputGate {
    if (this.#status === 'undone') throw this.#undone()
    if (this.#status === 'open' && this.#owner.isLocked) {
      const problem = `the handler of "${this.envelope.name}" in "${this.envelope.to.path}" tried to ${attempt}`
      this.failure ??= {
        error: transactionInvalid(problem, 'Ask in the body of the transaction, and pass the reply on.'),
      }
      throw this.failure.error
    }
    if (this.#status === 'committed' || !(this.hasEffects || this.#owner.isStateChanged))
      return this.#owner.gate
    const { name, to } = this.envelope
    const error = new Fault(
      'ask-after-change',
      `Cannot ${attempt} in "${to.path}": the handler of "${name}" has already changed or sent something, which is stored only when it returns`,
      {
        hint: 'Ask before the first change. To act after it, send tell(…, { reliable: true }), or use self.task or a workflow.',
      },
    )
    this.failure ??= { error }
    throw error
  }

  askOnce(ask: HandlerAsk, send: (retryKey: string) => Promise<unknown>): Promise<unknown> | undefined {
    return this.#repeatable()?.ask(ask, send)
  }

  /** Undefined unless the message can be retried. */
  nextUuid(): string | undefined {
    return this.#repeatable()?.nextUuid()
  }

  #repeatable(): HandlerAsks | undefined {
    const { origin, to } = this.envelope
    return origin?.receipt && (this.asks ??= new HandlerAsks(to as Cell, origin.receipt, this.#owner.gate))
  }

  close(status: 'committed' | 'undone'): void {
    this.asks?.endRound()
    this.#status = status
    for (const output of this.#outputs?.splice(0) ?? []) this.hold(output)
  }

  #undone(): Fault {
    const { name, to } = this.envelope
    return new Fault(
      'handler-over',
      `Cannot send from "${to.path}": its message "${name}" failed and was undone`,
      {
        hint: 'Await all asynchronous work in the handler.',
      },
    )
  }
}
