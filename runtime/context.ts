// Tracks the current message across `await` with AsyncLocalStorage.
import { AsyncLocalStorage } from 'node:async_hooks'
import type { Envelope } from './messaging/envelope.ts'

const handled = new AsyncLocalStorage<Envelope>()
const outside = AsyncLocalStorage.snapshot()

/** Runs an async handler so that its sends are attributed to its actor, even after an `await`. */
export function inContextOf<T>(
  envelope: Envelope,
  run: (self: never, payload: unknown) => T,
  self: unknown,
): T {
  // The handler and its `self` come from the same cell; the scheduler cannot know the author's type.
  return handled.run(envelope, run, self as never, envelope.payload)
}

/** The message whose async handler runs now, if any. */
export function contextMessage(): Envelope | undefined {
  return handled.getStore()
}

/** Runs something as if no message were being handled. */
export function outOfContext<T>(run: () => T): T {
  return outside(run)
}

/** Wraps a shared callback, such as the scheduler pump, so it does not inherit the scheduling actor's context. */
export function outsideOfActors(run: () => void): () => void {
  return () => outside(run)
}
