// Tells a workflow execution when an entrant of a `Promise.race` or `Promise.any` has lost.
import { contextOwner } from '../../../../runtime/cell/context.ts'
import type { Owner } from '../../../../runtime/cell/context.ts'

export interface RaceListener {
  ended(): void
  /** An entrant was fulfilled after its race had ended. */
  loserFulfilled(): void
}

type Combinator = (this: unknown, entrants: Iterable<unknown>) => Promise<unknown>

const listeners = new WeakMap<Owner, () => RaceListener>()
let isInstalled = false

/**
 * Reports the races that the owner's code runs. A promise cannot see that it has lost a race, so the first call wraps
 * the two functions. For all other code the wrappers only forward.
 */
export function watchRaces(owner: Owner, started: () => RaceListener): void {
  listeners.set(owner, started)
  if (isInstalled) return
  isInstalled = true
  for (const name of ['race', 'any'])
    Reflect.set(Promise, name, watching(Reflect.get(Promise, name) as Combinator))
}

function watching(native: Combinator): Combinator {
  return new Proxy(native, {
    apply(_, receiver: unknown, [iterable]: [Iterable<unknown>]) {
      const owner = contextOwner()
      const listener = owner === undefined ? undefined : listeners.get(owner)?.()
      if (listener === undefined) return native.call(receiver, iterable)
      const entrants = [...iterable]
      const race = native.call(receiver, entrants)
      let hasEnded = false
      const end = (): void => {
        hasEnded = true
        listener.ended()
      }
      // The winner's callback is queued before `end` is.
      const fulfilled = (): void => (hasEnded ? listener.loserFulfilled() : undefined)
      race.then(end, end)
      for (const entrant of entrants) if (entrant instanceof Promise) entrant.then(fulfilled, () => undefined)
      return race
    },
  })
}
