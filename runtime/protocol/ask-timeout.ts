// The timeouts of asks and offers. Browsers load this file, so it must not import the runtime's context.
import { Fault } from '../faults/fault.ts'

/** Default timeout of an ask or offer, in milliseconds. */
export const timeoutMsDefault = 5_000
/** The longest timeout of an ask or an offer: about 24.8 days. */
export const timeoutMsMax = 2_147_483_647

/**
 * Returns the validated timeout or the default.
 * @throws {Fault} `timeout-invalid`
 */
export function timeoutOf(options: { readonly timeoutMs?: number } | undefined): number {
  const timeoutMs = options?.timeoutMs
  if (timeoutMs === undefined) return timeoutMsDefault
  if (Number.isFinite(timeoutMs) && timeoutMs >= 1 && timeoutMs <= timeoutMsMax) return timeoutMs
  throw new Fault(
    'timeout-invalid',
    `Cannot wait for ${String(timeoutMs)} ms: the timeout must be 1 to ${timeoutMsMax} ms`,
    {
      hint: 'Give timeoutMs in milliseconds, or leave it out for 5,000.',
    },
  )
}
