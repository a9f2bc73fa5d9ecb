// A node's access to the key store. Concurrent reservations and settlements share one durable write.
import { hash } from 'node:crypto'
import { Fault } from 'troupe'
import { nanosPerUsd } from './accounting.ts'
import { newId, nextTurn, randomFraction, secretHex } from '../system-sources.ts'
import type { AppClock, AskOptions, Log, RefOf } from 'troupe'
import type { Decision, KeyLimits, KeyPolicy, Reservation, Settlement } from './accounting.ts'
import type { KeyInfo, keyStore } from './key-store.ts'

/** A settlement waits this long for a reservation to share a write with. */
const settleDelayMs = 20
/** How long a gateway request waits for other requests to release their part of a budget. */
const budgetWaitMsMax = 30_000
/** How long a gateway reply waits for its charge to be stored. The charge is then stored later. */
const chargeWaitMsMax = 5_000

interface ReserveOptions {
  readonly needed?: number
  readonly estimate?: number
  readonly model?: string
  /** Why the amount is null, if the model has a price. */
  readonly unpricedOption?: string | undefined
  readonly user?: string | undefined
  readonly isRepeat?: boolean
  readonly signal?: AbortSignal
}

export class KeyClient {
  readonly #store: RefOf<typeof keyStore>
  readonly #clock: AppClock
  readonly #log: Log
  readonly #node: string
  readonly #sender = newId()
  readonly #policies = new Map<string, KeyPolicy>()
  readonly #waiting: { reservation: Reservation; result: PromiseWithResolvers<Decision> }[] = []
  readonly #settlements: Settlement[] = []
  #retried: AskOptions
  /** The first batch makes the store charge what this node's previous process left open. */
  #owesFirstBatch = true
  /** Resolves when the next batch is stored or has failed. */
  #nextBatch: PromiseWithResolvers<void> | undefined
  #lastProblem = ''
  #lastId = 0
  #flushing: Promise<void> | undefined
  #timer: ReturnType<AppClock['after']> | undefined

  constructor(store: RefOf<typeof keyStore>, node: string, log: Log, signal: AbortSignal, clock: AppClock) {
    this.#clock = clock
    this.#node = node
    this.#store = store
    this.#log = log
    this.#retried = { retry: { signal } }
  }

  /** Returns the secret. Only its hash is stored. */
  async create(policy: KeyPolicy, limits: KeyLimits): Promise<string> {
    const secret = `tg-${secretHex(24)}`
    await this.#store.ask('create', { hash: hash('sha256', secret), policy, limits }, this.#retried)
    return secret
  }

  async update(name: string, changes: KeyLimits): Promise<void> {
    const limits = Object.fromEntries(Object.entries(changes).filter(([, value]) => value !== undefined))
    await this.#store.ask('update', { name, limits }, this.#retried)
  }

  /** Waits until the queued settlements are durable. If the store fails or is slow, it resolves and they are sent again. */
  async stored(): Promise<void> {
    if (this.#settlements.length === 0 && !this.#owesFirstBatch) return
    if (this.#nextBatch !== undefined) return this.#nextBatch.promise
    const { promise, resolve } = (this.#nextBatch = Promise.withResolvers<void>())
    const timer = this.#clock.after(chargeWaitMsMax, resolve)
    void this.flush()
    await promise
    timer.cancel()
  }

  /** Sends what is left. The app's signal has aborted by now, so the retries get a time limit instead. */
  async close(): Promise<void> {
    this.#retried = { retry: { forMs: chargeWaitMsMax } }
    this.#owesFirstBatch = false
    await this.#flushing
    await this.flush()
  }

  async list(): Promise<KeyInfo[]> {
    await this.stored()
    return this.#store.ask('list', undefined, this.#retried)
  }

  /** Whether no other tenant has ever made a request. */
  isOnlyTenant(tenant: string): Promise<boolean> {
    return this.#store.ask('isOnlyTenant', tenant, this.#retried)
  }

  /** Revocation is checked by `reserve`, so it takes effect on every node at once. */
  async authenticate(secret: string): Promise<KeyPolicy> {
    if (!/^tg-[\da-f]{48}$/.test(secret)) throw refusal('revoked', 0)
    const digest = hash('sha256', secret)
    const policy = this.#policies.get(digest) ?? (await this.#store.ask('find', digest, this.#retried))
    if (policy === undefined) throw refusal('revoked', 0)
    this.#policies.set(digest, policy)
    return policy
  }

  /** Reserves `wanted`, or all that is unspent if that is at least `needed`. Waits while other requests hold it. */
  async reserve(
    key: string,
    wanted: number | null,
    {
      needed = 0,
      estimate = 0,
      model = '',
      unpricedOption,
      isRepeat = false,
      user = '',
      signal,
    }: ReserveOptions = {},
  ): Promise<{ id: number; hasBudget: boolean; amount: number }> {
    const deadlineMs = this.#clock.now() + budgetWaitMsMax
    let amount = wanted ?? 0
    for (let pauseMs = settleDelayMs; ; pauseMs = Math.min(pauseMs * 1.5, 500)) {
      const id = ++this.#lastId
      const result = Promise.withResolvers<Decision>()
      this.#waiting.push({
        reservation: [id, key, wanted === null ? null : amount, estimate, model, isRepeat, user],
        result,
      })
      void this.flush()
      const decision = await result.promise
      if (decision === 'unlimited' || decision === 'budgeted')
        return { id, amount, hasBudget: decision === 'budgeted' }
      if (typeof decision !== 'object') throw refusal(decision, needed, unpricedOption)
      if (decision.unspent < needed) throw refusal('over-budget', needed)
      if (this.#clock.now() > deadlineMs) throw refusal(decision, needed)
      if (amount <= decision.unspent) await this.#clock.sleep(pauseMs * (0.5 + randomFraction()), signal)
      amount = Math.min(amount, decision.unspent)
    }
  }

  settle(...settlement: Settlement): void {
    this.#settlements.push(settlement)
    if (this.#timer !== undefined) return
    this.#timer = this.#clock.after(settleDelayMs, () => {
      this.#timer = undefined
      void this.flush()
    })
  }

  flush(): Promise<void> {
    return (this.#flushing ??= this.#sendAll())
  }

  async #sendAll(): Promise<void> {
    await nextTurn()
    while (this.#waiting.length + this.#settlements.length > 0 || this.#owesFirstBatch) {
      const waiting = this.#waiting.splice(0)
      const stored = this.#nextBatch
      this.#nextBatch = undefined
      const batch = {
        version: 2 as const,
        node: this.#node,
        sender: this.#sender,
        sequence: ++this.#lastId,
        reserve: waiting.map(({ reservation }) => reservation),
        settle: this.#settlements.splice(0),
      }
      try {
        const decisions = await this.#store.ask('account', batch, this.#retried)
        waiting.forEach(({ result }, index) => result.resolve(decisions[index] ?? 'revoked'))
        this.#owesFirstBatch = false
        this.#lastProblem = ''
      } catch (error) {
        const problem = String(error)
        if (problem !== this.#lastProblem) this.#log.warn(`Cannot record gateway usage: ${problem}`)
        this.#lastProblem = problem
        for (const { result } of [...waiting, ...this.#waiting.splice(0)]) result.reject(error)
        // The batch may have been applied. Settling is idempotent, so the next batch covers both cases.
        this.#settlements.push(...batch.settle, ...batch.reserve.map(([id]): Settlement => [id, 0, 0]))
        break
      } finally {
        stored?.resolve()
      }
    }
    this.#nextBatch?.resolve()
    this.#nextBatch = undefined
    this.#flushing = undefined
  }
}

function refusal(decision: Decision, amount: number, unpriced = 'a model'): Fault {
  if (typeof decision === 'number') {
    return new Fault('gateway-rate-limited', "The key's rate limit is reached", {
      hint: 'Retry after the time in Retry-After.',
      details: { status: 429, retryAfterMs: decision },
    })
  }
  if (typeof decision === 'object') {
    return new Fault(
      'gateway-rate-limited',
      "Requests in progress have reserved the key's remaining budget",
      {
        hint: 'Retry, or set a lower max_tokens so that more requests fit at once.',
        details: { status: 429, retryAfterMs: 1_000 },
      },
    )
  }
  if (decision === 'over-budget') {
    return new Fault(
      'gateway-budget-exceeded',
      `The remaining budget of the key or its user does not cover this request, which can cost $${amount / nanosPerUsd}`,
      {
        hint: 'Lower max_tokens or the calls of server tools, or raise the budget with: troupe gateway key update',
        details: { status: 402 },
      },
    )
  }
  if (decision === 'unpriced') {
    return new Fault('model-price-missing', `A key with a budget cannot use ${unpriced} without a price`, {
      hint: "Set price on each of the model's targets, with any tiers, speeds and regions; it may be zero.",
      details: { status: 403 },
    })
  }
  return new Fault('gateway-key-denied', 'The API key is missing, unknown or revoked', {
    hint: 'Create one with: troupe gateway key create NAME',
    details: { status: 401 },
  })
}
