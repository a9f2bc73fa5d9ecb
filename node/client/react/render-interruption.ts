// Makes React drop a transition's render that is under way.
//
// An ordinary state change waits for such a render. If an action ends meanwhile, that render removes the optimistic
// value while it still has the old state, which flashes. A change of an external store interrupts the render instead.
// The watched values are not such stores, because React would then render once for each patch of a burst.
import { useState, useSyncExternalStore } from 'react'

class Interruptions {
  #count = 0
  #listener: (() => void) | undefined

  readonly count = (): number => this.#count

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listener = listener
    return () => (this.#listener = undefined)
  }

  readonly add = (): void => {
    this.#count++
    this.#listener?.()
  }
}

/** The returned function keeps its identity. */
export function useRenderInterruption(): () => void {
  const [{ subscribe, count, add }] = useState(() => new Interruptions())
  useSyncExternalStore(subscribe, count, count)
  return add
}
