// Adapts a `CancelSignal` for APIs that require a native `AbortSignal`.
import type { CancelSignal } from '../../../runtime/contracts/cancel-signal.ts'

export function abortSignalOf(signal: CancelSignal): AbortSignal {
  const controller = new AbortController()
  if (signal.aborted) controller.abort()
  else signal.addEventListener('abort', () => controller.abort(), { once: true })
  return controller.signal
}
