// Handles an ask once per idempotency key and answers retries from the reply cache.
import { drop } from '../messaging/router.ts'
import { Envelope } from '../messaging/envelope.ts'
import { Fault } from '../fault.ts'
import { parseOnce } from './system-messages.ts'
import type { Cell } from '../cell.ts'
import type { DurableContext } from './durable-context.ts'
import type { Receipt, Origin, Outcome } from '../messaging/envelope.ts'

/** Largest cached reply, in bytes. For a larger one only the key is stored. */
export const replyBytesMax = 16_384

/** Distinguishes a thrown fault from a returned one. */
type CachedResult = { readonly reply: unknown } | { readonly fault: Fault }

/** Unwraps the ask, or answers from the cache if its key is known. */
export function receiveIdempotentAsk(cell: Cell, outer: Envelope): Envelope | 'taken' | 'dropped' {
  const once = parseOnce(outer.payload)
  const { origin } = outer
  if (once === undefined || origin?.isAsk !== true || cell.behaviour.find(once.name) === undefined) {
    drop(cell, outer, 'message-unknown')
    return 'dropped'
  }
  const durable = cell.extrasIfAny?.durable
  if (durable === undefined) {
    origin.refuse(volatile(cell, once.name))
    return 'taken'
  }
  const kept = durable.duties.replies.get(once.key)
  if (kept !== undefined) {
    answer(origin, kept.reply as CachedResult | undefined, replyLost(cell, once.name, once.key))
    return 'taken'
  }
  const inner = new IdempotentAsk(cell, durable, { origin, key: once.key, name: once.name })
  return new Envelope(cell, once.name, once.payload, outer.from, inner)
}

function answer(origin: Origin, kept: CachedResult | undefined, lost: Fault): void {
  if (kept === undefined) origin.refuse(lost)
  else if ('fault' in kept) origin.refuse(kept.fault)
  else origin.settle(kept.reply)
}

interface IdempotentAskDeps {
  readonly origin: Origin
  readonly key: string
  readonly name: string
}

class IdempotentAsk implements Origin, Receipt {
  readonly isAsk = true
  /** Retrying is up to the caller. */
  readonly willBeRedelivered = false
  readonly isPoisoned = false
  readonly #cell: Cell
  readonly #durable: DurableContext
  readonly #deps: IdempotentAskDeps
  readonly #incarnation: number

  constructor(cell: Cell, durable: DurableContext, deps: IdempotentAskDeps) {
    this.#cell = cell
    this.#durable = durable
    this.#deps = deps
    this.#incarnation = cell.incarnation
    this.stage()
    // The reply needs a final commit, regardless of earlier ones.
    durable.isHeld = true
  }

  get wanted(): boolean {
    return this.#deps.origin.wanted
  }

  get cause(): Envelope | undefined {
    return this.#deps.origin.cause
  }

  get receipt(): Receipt {
    return this
  }

  stage(): void {
    const staged = this.#durable.stage()
    ;(staged.replies ??= []).push([this.#deps.key])
  }

  settle(reply: unknown): void {
    this.#deps.origin.settle(reply)
  }

  refuse(fault: Fault): void {
    this.#deps.origin.refuse(fault)
  }

  failed(): void {
    // `complete` has already decided what to cache.
  }

  async complete(outcome: Outcome): Promise<unknown> {
    const durable = this.#durable
    const { key } = this.#deps
    durable.isHeld = false
    if (!('error' in outcome)) {
      this.#stage({ reply: outcome.reply })
      await durable.settle(false)
      return outcome.reply
    }
    const { error } = outcome
    await durable.settle(true)
    if (
      this.#cell.incarnation === this.#incarnation &&
      (durable.duties.replies.has(key) || this.#isAnswer(error))
    ) {
      this.#stage({ fault: this.#faultOf(error) })
      await durable.settle(false)
    }
    throw error
  }

  #stage(kept: CachedResult): void {
    const { key } = this.#deps
    const staged = this.#durable.stage()
    const others = (staged.replies ?? []).filter(([one]) => one !== key)
    staged.replies = [...others, this.#isCacheable(kept) ? [key, kept] : [key]]
  }

  #isCacheable(kept: CachedResult): boolean {
    const { codec } = this.#cell.host.durability ?? {}
    try {
      const bytes = codec?.encode({ replies: [['', kept]] }, `cache the reply to "${this.#deps.name}"`)
      return (bytes?.byteLength ?? 0) <= replyBytesMax
    } catch {
      return false
    }
  }

  /** Expected failures are cached as replies; journal faults are not. */
  #isAnswer(error: unknown): boolean {
    if (Fault.is(error) && error.code.startsWith('journal-')) return false
    return this.#cell.host.supervision.directive(this.#cell, error) === 'resume'
  }

  #faultOf(error: unknown): Fault {
    const attempt = `Cannot handle "${this.#deps.name}" in "${this.#cell.path}"`
    return Fault.wrap(error, 'handler-failed', attempt)
  }
}

function volatile(cell: Cell, name: string): Fault {
  return new Fault(
    'actor-volatile',
    `Cannot handle "${name}" once for its key in "${cell.path}": its definition has neither events nor durable`,
    { hint: 'Ask without idempotencyKey, or make the definition durable.' },
  )
}

function replyLost(cell: Cell, name: string, key: string): Fault {
  return new Fault(
    'reply-lost',
    `Cannot answer "${name}" from "${cell.path}" again: it was handled for key "${key}", but its reply was not cached`,
    { hint: 'Query the actor for the result; do not retry with another key.' },
  )
}
