// Tries targets in order until one responds, and updates their circuit breakers.
import { Fault } from 'troupe'
import { badResponse, statusOf } from '../protocol/errors.ts'
import { Attempt } from './attempt.ts'
import { randomFraction } from '../system-sources.ts'
import type { Allowance, Call } from './attempt.ts'
import type { Blame } from './failures.ts'
import type { Target } from './routing.ts'

/** The longest pause before the gateway tries a model's targets a second time. */
const fallbackWaitMsMax = 2_000

function recordFailure(target: Target, fault: Fault, keyName: string): void {
  const { breaker, health } = target
  const {
    blame,
    retryAfterMs,
    summary = fault.message,
  } = (fault.details ?? {}) as { blame?: Blame; retryAfterMs?: number; summary?: string }
  const isRateLimited = statusOf(fault) === 429 && blame !== 'account'
  const affectsAllKeys = blame === 'account' || isRateLimited || retryAfterMs !== undefined
  if (blame === 'request' || blame === 'unsuitable') breaker.succeed()
  else breaker.fail(isRateLimited, retryAfterMs, affectsAllKeys ? undefined : keyName)
  if (blame === 'request') return
  target.needsOperator = fault.details?.['needsOperator'] === true || fault.code === 'secret-missing'
  health.failures++
  health.lastError = summary
}

/** Charges the attempts of a request. */
interface Billing {
  readonly attempt: Attempt | undefined
  begin(attempt: Attempt): void
  reserve(): Promise<Allowance>
}

export async function callWithFallback(
  first: Call,
  targets: readonly Target[],
  billing: Billing,
): Promise<string> {
  let call = first
  const usable = new Set(targets)
  // A provider's message can quote the request, so it goes only to this caller and not into shared health.
  const messages = new Map<Target, string>()
  const waitMs = () => Math.min(...Array.from(usable, ({ breaker }) => breaker.waitMsFor(call.keyName)))
  let refusal: Fault | undefined
  // These may still be writing an answer that they will bill.
  const slow = new Set<Target>()
  let hasTried = false
  for (let round = 0; round < 2 && waitMs() <= fallbackWaitMsMax; round++) {
    if (round > 0) await call.clock.sleep(waitMs() + 50 + randomFraction() * 100, call.signal)
    for (const target of usable) {
      call.signal.throwIfAborted()
      if (slow.has(target)) continue
      // A failed attempt that is billed has used part of the reservation.
      if (billing.attempt?.isBilled) call = { ...first, ...(await billing.reserve()) }
      let attempt: Attempt
      try {
        attempt = new Attempt(call, target)
      } catch (error) {
        usable.delete(target)
        if (usable.size === 0) throw refusal ?? error
        continue
      }
      await attempt.checkOwnership()
      if (!target.breaker.tryAcquire(call.keyName)) continue
      hasTried = true
      target.health.requests++
      billing.begin(attempt)
      try {
        const text = await attempt.run()
        target.breaker.succeed()
        target.needsOperator = false
        return text
      } catch (error) {
        call.signal.throwIfAborted()
        const fault = Fault.is(error)
          ? error
          : badResponse((error as { code?: string }).code ?? 'it is malformed')
        if (fault.code === 'gateway-budget-exceeded' || fault.code === 'gateway-unavailable') throw fault
        recordFailure(target, fault, call.keyName)
        if (attempt.hasOutput || fault.details?.['blame'] === 'request') throw fault
        if (attempt.isBilled && fault.details?.['isTimeout']) slow.add(target)
        const reason = fault.details?.['reason']
        if (typeof reason === 'string') messages.set(target, `${fault.message}, ${reason}`)
        if (fault.details?.['blame'] !== 'unsuitable') continue
        refusal ??= fault
        usable.delete(target)
        if (usable.size === 0) throw refusal
      }
    }
  }
  const reasons = Array.from(
    usable,
    (target) => `${target.provider.name}: ${messages.get(target) ?? target.health.lastError}`,
  )
  throw new Fault(
    'model-unavailable',
    `No provider of "${call.body.model}" is available (${reasons.join('; ')})`,
    {
      hint: 'Retry later, or check the providers with: troupe gateway status',
      details: {
        status: [...usable].every(({ breaker }) => breaker.isRateLimited) ? 429 : 503,
        retryAfterMs: waitMs(),
        isTimeout: slow.size > 0,
        // Without a new attempt, the cause may have been corrected since.
        needsOperator: hasTried && [...usable].every(({ needsOperator }) => needsOperator),
      },
    },
  )
}
