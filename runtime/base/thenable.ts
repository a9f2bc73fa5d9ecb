// Safely awaits promise-like handler results.

/** Reading `then` can run the author's code: call this where a throw is expected. */
export function isThenable(value: unknown): value is PromiseLike<unknown> {
  const canHave = (typeof value === 'object' && value !== null) || typeof value === 'function'
  if (!canHave) return false
  // Promises get their own property access, because `in` is slow on values of many shapes.
  if (value instanceof Promise) return typeof value.then === 'function'
  return 'then' in value && typeof value.then === 'function'
}

// Reflect would do as well, but at half the speed.
const { then } = Promise.prototype

/**
 * Calls exactly one callback, once and asynchronously, even for a misbehaving thenable. Never throws. Native
 * promises are not wrapped.
 */
export function whenSettled(
  result: PromiseLike<unknown>,
  done: (value: unknown) => void,
  failed: (error: unknown) => void,
): void {
  try {
    if (isPlainPromise(result)) {
      void then.call(result, done, failed)
      return
    }
  } catch {
    // A getter threw before the callbacks were registered; the path below turns that into a rejection.
  }
  void then.call(new Promise((resolve) => resolve(result)), done, failed)
}

function isPlainPromise(result: PromiseLike<unknown>): result is Promise<unknown> {
  return result instanceof Promise && result.constructor === Promise && result.then === then
}
