// Hides Troupe's faults that come out of an app's code. Such a fault refuses an operation of that code and not the user's
// request, so its text can name another tenant's entity.
import { Fault } from './fault-class.ts'
import { faultRowOf } from './fault-table.ts'
import { hasAppText, setShown } from './text-mark.ts'

/** Call it where an app's code has thrown, before the fault is stored or sent. The decision travels with the fault. */
export function hideIfNested(error: unknown): void {
  if (Fault.is(error) && !hasAppText(error) && !faultRowOf(error.code)?.includes('aboutCaller'))
    setShown(error, false)
}

/** Wraps a handler. It returns the handler's own promise, so that a reply takes no further turn of the microtask queue. */
export function hidingNested<T, A, B, R>(run: (this: T, a: A, b: B) => R): (this: T, a: A, b: B) => R {
  return function (a, b) {
    try {
      const result = run.call(this, a, b)
      if (result instanceof Promise) result.catch(hideIfNested)
      return result
    } catch (error) {
      hideIfNested(error)
      throw error
    }
  }
}
