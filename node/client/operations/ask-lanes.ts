// Keeps a client's asks with `retry` in order, in one lane for each receiver.
//
// Each attempt names the unanswered ask before it, and the receiver refuses an attempt that has overtaken that ask; see
// `runtime/durable/keys/ask-order.ts`. So an ask never waits for a reply. It waits only until the ask before it has been
// sent again, which spares that refusal.
import { Fault } from '../../../runtime/faults/fault.ts'
import { sourceOf } from '../../../runtime/faults/fault-source.ts'
import { pathOf } from '../message-path.ts'
import { requestCancelled } from '../service-urls.ts'
import type { AskOrder } from '../../../runtime/protocol/call-message.ts'
import type { Platform } from '../platform.ts'
import type { MessageRequest } from '../protocol.ts'

/** Starts an attempt before it returns. */
type Send = (order: AskOrder, signal: AbortSignal) => Promise<unknown>

/** Refusals of an ask after which the attempt before it counts as lost, or as forgotten by a receiver that has moved. */
const overtakesMost = 3

interface Lane {
  readonly client: string
  first: OrderedAsk | undefined
  last: OrderedAsk | undefined
  emptied(): void
}

export class AskLanes {
  readonly #platform: Platform
  readonly #lanes = new Map<string, Lane>()
  #client: string | undefined
  #lastNumber = 0

  constructor(platform: Platform) {
    this.#platform = platform
  }

  add(input: MessageRequest, send: Send, signal: AbortSignal | undefined): OrderedAsk {
    const path = pathOf(input)
    const lane = this.#lanes.get(path) ?? {
      client: (this.#client ??= this.#platform.randomKey()),
      first: undefined,
      last: undefined,
      emptied: () => void this.#lanes.delete(path),
    }
    this.#lanes.set(path, lane)
    return new OrderedAsk(lane, { number: ++this.#lastNumber, input, send, signal })
  }
}

interface AskSpec {
  readonly number: number
  readonly input: MessageRequest
  readonly send: Send
  readonly signal: AbortSignal | undefined
}

type Outcome = Pick<PromiseWithResolvers<unknown>, 'resolve' | 'reject'>

/** `idle`: between attempts · `due`: waits for the ask before it to be sent · `sent`: the connection has it. */
type State =
  | { readonly phase: 'idle' }
  | { readonly phase: 'due'; readonly outcome: Outcome }
  | {
      readonly phase: 'sent'
      readonly outcome: Outcome
      readonly controller: AbortController
      overtakes: number
    }

/** Why the last attempt has failed. An app's fault (`own`) and an overload need not concern the next ask. */
type Setback = 'none' | 'outage' | 'overload' | 'own' | 'overtook'

export class OrderedAsk {
  readonly #lane: Lane
  readonly #spec: AskSpec
  #previous: OrderedAsk | undefined
  #next: OrderedAsk | undefined
  #state: State = { phase: 'idle' }
  #setback: Setback = 'none'
  #isInDoubt: true | undefined

  constructor(lane: Lane, spec: AskSpec) {
    this.#lane = lane
    this.#spec = spec
    this.#previous = lane.last
    if (lane.last === undefined) lane.first = this
    else lane.last.#next = this
    lane.last = this
    spec.signal?.addEventListener('abort', this.#cancel)
  }

  attempt(): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (this.#spec.signal?.aborted === true) return reject(requestCancelled())
      this.#state = { phase: 'due', outcome: { resolve, reject } }
      OrderedAsk.#sendDue(this)
    })
  }

  /** Call it after the last attempt. */
  end(): void {
    const [lane, previous, next] = [this.#lane, this.#previous, this.#next]
    this.#spec.signal?.removeEventListener('abort', this.#cancel)
    if (previous === undefined) lane.first = next
    else previous.#next = next
    if (next === undefined) lane.last = previous
    else next.#previous = previous
    if (lane.first === undefined) lane.emptied()
    OrderedAsk.#sendDue(next)
  }

  static #sendDue(first: OrderedAsk | undefined): void {
    for (let ask = first; ask !== undefined && ask.#state.phase === 'due' && !ask.#isHeld; ask = ask.#next)
      ask.#send(ask.#state.outcome)
  }

  get #isHeld(): boolean {
    const previous = this.#previous
    if (previous === undefined || previous.#state.phase === 'sent') return false
    // Retries after an overload are due at random times, and the receiver would refuse nearly all of them in that order.
    if (this.#setback === 'overtook' || this.#setback === 'overload') return true
    return previous.#setback === 'outage' || previous.#setback === 'none'
  }

  get #order(): AskOrder {
    const previous = this.#previous && this.#previous.#spec
    const key = previous?.input.idempotencyKey ?? previous?.input.retryKey
    const oldest = this.#lane.first ?? this
    return {
      client: this.#lane.client,
      number: this.#spec.number,
      oldest: oldest.#spec.number,
      after: previous?.number,
      afterKey: previous === undefined || key === undefined ? undefined : [previous.input.message, key],
      isInDoubt: this.#isInDoubt,
    }
  }

  #send(outcome: Outcome): void {
    const state: State = { phase: 'sent', outcome, controller: new AbortController(), overtakes: 0 }
    this.#state = state
    this.#spec.send(this.#order, state.controller.signal).then(outcome.resolve, (error: unknown) => {
      if (this.#state !== state) return
      this.#state = { phase: 'idle' }
      if (Fault.is(error)) this.#failed(error)
      outcome.reject(error)
    })
  }

  #failed(fault: Fault): void {
    const previous = this.#previous
    this.#setback = setbackOf(fault)
    if (fault.outcome === 'unknown') this.#isInDoubt = true
    if (this.#setback !== 'overtook' || previous === undefined) return
    const state = previous.#state
    if (state.phase !== 'sent' || ++state.overtakes < overtakesMost) return
    state.controller.abort()
    previous.#isInDoubt = true
    previous.#send(state.outcome)
  }

  readonly #cancel = (): void => {
    const state = this.#state
    if (state.phase === 'sent') state.controller.abort()
    else if (state.phase === 'due') {
      this.#state = { phase: 'idle' }
      state.outcome.reject(requestCancelled())
    }
  }
}

function setbackOf(fault: Fault): Setback {
  if (fault.details?.['isOutOfOrder'] === true) return 'overtook'
  if (sourceOf(fault) !== 'troupe') return 'own'
  return fault.details?.['isOverload'] === true ? 'overload' : 'outage'
}
