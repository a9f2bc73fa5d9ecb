// Waits for work that may ignore its signal, and polls for conditions.
import { addAbortListener } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'

/** Rejects as soon as `parent` aborts or the time is over. */
export async function withTimeout<T>(
  timeoutMs: number,
  parent: AbortSignal,
  run: (signal: AbortSignal) => T | Promise<T>,
): Promise<T> {
  parent.throwIfAborted()
  const controller = new AbortController()
  const aborted = Promise.withResolvers<never>()
  const abort = (reason: unknown): void => {
    aborted.reject(reason)
    controller.abort(reason)
  }
  using cleanup = new DisposableStack()
  cleanup.use(setTimeout(() => abort(new Error(`timed out after ${timeoutMs} ms`)), timeoutMs))
  cleanup.use(addAbortListener(parent, () => abort(parent.reason)))
  return await Promise.race([aborted.promise, run(controller.signal)])
}

/** Resolves to false if the condition does not hold in time. */
export async function waitFor(
  condition: () => boolean | Promise<boolean>,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<boolean> {
  const deadlineMs = performance.now() + timeoutMs
  while (!(await condition())) {
    if (performance.now() > deadlineMs) return false
    await sleep(200, undefined, { signal })
  }
  return true
}
