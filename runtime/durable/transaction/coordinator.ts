// Runs one attempt of a transaction where it was called. It stores nothing, so the entities can do without it.
import { inTrace } from '../../cell/diagnostics/active-trace.ts'
import { outOfContext, withErrand } from '../../cell/context.ts'
import { Operation } from '../../cell/diagnostics/operations.ts'
import { Fault } from '../../faults/fault.ts'
import { classifyAppFault } from '../../handlers/look-alikes.ts'
import { randomId } from '../../messaging/outgoing-call.ts'
import { retryOn } from '../../messaging/retry.ts'
import { Deadline } from '../../time/timer-queue.ts'
import { isSlowTransaction } from '../../handlers/failure-kind.ts'
import {
  lockName,
  stepName,
  transactionAborted,
  transactionInvalid,
  transactionMsMax,
} from '../../protocol/transaction-messages.ts'
import { mayRetry } from '../../protocol/outage.ts'
import type { Host } from '../../cell/cell.ts'
import type { Errand } from '../../cell/context.ts'
import type { LocalRef } from '../../messaging/ref.ts'
import type { LockRequest, Step, StoredResult } from '../../protocol/transaction-messages.ts'

/** Runs a function in the context that the body is to have. */
type AsCaller = (run: () => unknown) => unknown

export type Body = (
  ...entities: { path: string; ask(name: string, payload?: unknown): Promise<unknown> }[]
) => unknown

/** The subject of the operations `commit` and `lock` in the metrics. */
export const meteredAs: ConstructorParameters<typeof Operation>[1] = {
  path: '(transaction)',
  definition: { name: '(transaction)', understands: () => true },
}

const probeMs = 100
/** How long a transaction first waits for a lock before it turns those that it holds into reservations. */
const patienceMs = 75

export class Coordinator {
  readonly #host: Host
  readonly #given: readonly LocalRef[]
  /** Distinct, in path order. The first decides. */
  readonly #refs: readonly [LocalRef, ...LocalRef[]]
  readonly #request: LockRequest
  readonly #startMs: number
  /** The last unanswered ask to each entity, which handles one at a time. */
  readonly #asks = new Map<string, Promise<unknown>>()
  /** Settles with the body, or at the first failure, even one that the body catches. */
  readonly #outcome = Promise.withResolvers<unknown>()
  /** The entities that have been asked for their lock. */
  readonly #requested = new Set<LocalRef>()
  #hasReturned = false
  #isOver = false

  constructor(host: Host, given: readonly LocalRef[], request: Omit<LockRequest, 'id' | 'decider'>) {
    const distinct = [...new Map(given.map((ref) => [ref.path, ref])).values()]
    this.#host = host
    this.#given = given
    this.#refs = distinct.toSorted((a, b) => (a.path < b.path ? -1 : 1)) as [LocalRef, ...LocalRef[]]
    this.#request = { ...request, id: randomId(host.random), decider: this.#refs[0].path }
    this.#startMs = host.clock.now()
  }

  async run(body: Body, asCaller: AsCaller): Promise<unknown> {
    const [decider, ...others] = this.#refs
    let result: unknown
    let prepared: LocalRef[]
    try {
      const known = await this.#lockAll()
      if (known !== undefined) {
        for (const ref of this.#requested) this.#tell(ref, { type: 'abort' })
        // The attempt that stored the key may not have reached the others, whose changes a query must see now.
        await this.#ask(decider, { type: 'flush' }).catch(() => undefined)
        this.#checkInput(known)
        return known.result
      }
      result = await this.#runBody(body, asCaller)
      const votes = await Promise.all(
        others.map((ref) => this.#ask(ref, { type: 'prepare', ...(this.#sharesKey && { result }) })),
      )
      prepared = others.filter((_, index) => votes[index] === true)
    } catch (error) {
      throw await this.#abort(error)
    }
    try {
      const stored = this.#request.once && result
      await this.#ask(decider, { type: 'decide', result: stored, prepared: prepared.map(({ path }) => path) })
    } catch (error) {
      // The decision may be stored, so the others have to ask for it.
      this.#tell(decider, { type: 'abort' })
      throw error
    }
    if (prepared.length > 0) await this.#commitAll(prepared)
    return result
  }

  /** A caller's own key goes to every entity, because a repeated request may have computed another list of them. */
  get #sharesKey(): boolean {
    const { once } = this.#request
    return once !== undefined && once.isAutomatic !== true && once.isLasting !== true
  }

  /** @returns the stored result, if the key is known */
  async #lockAll(): Promise<StoredResult | undefined> {
    const { clock, timers, operations } = this.#host
    const waiting = new Operation(operations, meteredAs, 'lock', this.#startMs)
    const missing = [...this.#refs]
    const held: LocalRef[] = []
    const impatience = new Deadline(() => {
      for (const ref of held) this.#tell(ref, { type: 'reserve' })
      missing.push(...held.splice(0))
    })
    let waitMs = patienceMs
    try {
      for (let ref = missing.shift(); ref !== undefined; ref = missing.shift()) {
        const [isRetaken, heldBefore] = [this.#requested.has(ref), held.length]
        if (heldBefore > 0) timers.add(impatience, clock.now() + waitMs)
        const known = await this.#lock(ref)
        timers.remove(impatience)
        if (known !== undefined) return known
        // Entities that are merely busy would otherwise take turns at being reserved.
        if (isRetaken && held.length < heldBefore) waitMs *= 4
        held.push(ref)
      }
      return undefined
    } finally {
      timers.remove(impatience)
      waiting.end()
    }
  }

  #lock(ref: LocalRef): Promise<StoredResult | undefined> {
    this.#requested.add(ref)
    const request =
      ref === this.#refs[0] || this.#sharesKey ? this.#request : { ...this.#request, once: undefined }
    const timeoutMs = Math.max(1, this.#startMs + transactionMsMax - this.#host.clock.now())
    return ref.startAsk(lockName, request, timeoutMs).promise as Promise<StoredResult | undefined>
  }

  #checkInput(stored: StoredResult): void {
    const { input, once } = this.#request
    if (input === undefined || (stored.input ?? input) === input) return
    throw new Fault(
      'key-reused',
      `A transaction with the key "${once?.key}" has already taken effect, with another input`,
      {
        hint: 'Retry with the same input, or use a new key for a new request.',
      },
    )
  }

  /** Work that the body has started and not awaited still belongs to the transaction, as far as it can be seen. */
  async #drainAsks(): Promise<void> {
    this.#hasReturned = true
    if (this.#asks.size > 0)
      this.#report('warn', 'The body of a transaction returned before its asks were answered')
    do {
      await Promise.all(this.#asks.values())
      await this.#host.services?.drainMicrotasks(this.#host.clock)
    } while (this.#asks.size > 0)
  }

  #report(level: 'warn' | 'error', problem: string): void {
    const details = { code: 'transaction-invalid', holder: this.#request.holder }
    this.#host.events.emit('log', this.#refs[0], {
      level,
      message: `${problem}. Await every ask in the body.`,
      details,
    })
  }

  async #runBody(body: Body, asCaller: AsCaller): Promise<unknown> {
    const { timers, clock } = this.#host
    const hasWaited = clock.now() - this.#startMs > transactionMsMax / 2
    const deadline = new Deadline(() => void this.#expire(hasWaited))
    const errand: Errand = {
      metadata: this.#request.metadata,
      refuse: () =>
        this.#fail(
          transactionInvalid(
            'its body used a ref other than its arguments, or began another transaction',
            'Declare every entity in the list, and ask it through the argument of the body.',
          ),
        ),
    }
    const entities = this.#given.map((ref) => ({
      path: ref.path,
      ask: (name: string, payload?: unknown, options?: unknown) => this.#enqueue(ref, name, payload, options),
    }))
    const start = (): unknown => withErrand(errand, () => inTrace(errand.metadata, () => body(...entities)))
    const run = async (): Promise<unknown> => {
      const result = await asCaller(start)
      await this.#drainAsks()
      this.#isOver = true
      return result
    }
    timers.add(deadline, this.#startMs + transactionMsMax)
    void run()
      .then(this.#outcome.resolve, (error: unknown) => this.#fail(error))
      .finally(() => (errand.refuse = errand.metadata = undefined))
    return await this.#outcome.promise.finally(() => timers.remove(deadline))
  }

  /** Repeating it may help if the time went on locks or an outage, but not if the body or a handler is slow. */
  async #expire(hasWaited: boolean): Promise<void> {
    const asked = this.#refs.filter(({ path }) => this.#asks.has(path))
    const verdicts = await Promise.all(
      asked.map((ref) => this.#ask(ref, { type: 'verdict' }, probeMs).catch(() => undefined)),
    )
    const isSlow = !hasWaited && (asked.length === 0 || verdicts.includes('running'))
    const isBug = isSlow && this.#request.once?.isLasting === true
    const slow = asked[verdicts.indexOf('running')]
    const part = slow === undefined ? 'its body' : `a handler of "${slow.path}"`
    const cause = isBug ? `, because ${part} has not returned` : ''
    this.#fail(
      transactionAborted(`it took more than ${transactionMsMax} ms${cause}`, !isSlow, isBug ? { isBug } : {}),
    )
  }

  #enqueue(ref: LocalRef, name: string, payload: unknown, options: unknown): Promise<unknown> {
    const { path } = ref
    if (this.#hasReturned && this.#isOver)
      this.#report('error', `"${path}" was asked for "${name}" after the end of its transaction`)
    const send = async (): Promise<unknown> => {
      if (this.#isOver)
        throw transactionInvalid(`"${path}" was asked after its end`, 'Await every ask in the body.')
      if (options !== undefined)
        throw transactionInvalid(
          `the ask for "${name}" has options`,
          'Give idempotencyKey, retry and metadata to transact.',
        )
      const prepared = ref.prepare('ask', name, payload)
      return await outOfContext(() => this.#ask(ref, { type: 'ask', name, payload: prepared }))
    }
    const asked = this.#asks.get(path)?.then(send) ?? send()
    this.#asks.set(path, asked)
    asked.then(
      () => this.#asks.get(path) === asked && this.#asks.delete(path),
      (error: unknown) => this.#fail(error),
    )
    return asked
  }

  #fail<E>(error: E): E {
    this.#isOver = true
    this.#outcome.reject(error)
    return error
  }

  /** @returns what to throw */
  async #abort(error: unknown): Promise<unknown> {
    const [decider, ...others] = this.#refs
    classifyAppFault(error, this.#host, decider.path)
    // An entity drops a request for its lock as unwanted if that has expired in its mailbox.
    const mayPass = Fault.is(error) && (mayRetry(error) || error.code === 'message-unwanted')
    for (const ref of others) if (this.#requested.has(ref)) this.#tell(ref, { type: 'abort' })
    // A workflow acts on a refusal for good, so an attempt that a lost node has left behind must not succeed later.
    const isFinal = Fault.is(error) && !mayPass && !isSlowTransaction(error)
    if (this.#request.once?.isLasting === true && this.#isOver && isFinal)
      await this.#ask(decider, { type: 'abort', refusal: error })
    else this.#tell(decider, { type: 'abort' })
    if (!mayPass || error.code === 'transaction-aborted') return error
    // Until the decider has looked up the key, an earlier attempt may have taken effect.
    const isKeyUnchecked = this.#request.once !== undefined && this.#requested.size === 1 && !this.#isOver
    return isKeyUnchecked
      ? error
      : transactionAborted(
          error.message,
          true,
          error.details?.['isOverload'] === true ? error.details : undefined,
        )
  }

  /** Waits, so that queries see the result. It is decided, though, and the decider reaches whoever does not answer now. */
  async #commitAll(prepared: readonly LocalRef[]): Promise<void> {
    const commit = (ref: LocalRef): Promise<unknown> =>
      retryOn(this.#host.clock, () => this.#ask(ref, { type: 'commit' }), { forMs: transactionMsMax })
    const results = await Promise.allSettled(prepared.map(commit))
    if (results.every(({ status }) => status === 'fulfilled')) this.#tell(this.#refs[0], { type: 'finish' })
  }

  #ask(ref: LocalRef, step: Step, timeoutMs = transactionMsMax + 2 * probeMs): Promise<unknown> {
    return ref.startAsk(stepName, { id: this.#request.id, ...step }, timeoutMs).promise
  }

  #tell(ref: LocalRef, step: Step): void {
    ref.tellFrom(undefined, stepName, { id: this.#request.id, ...step })
  }
}
