// Stops the loop of a hook whose arguments differ in each render, such as a query with an inline `new Date()`. Each
// result causes a render, and that render replaces the watch.
//
// Typing changes the arguments too, but the render for a result then finds them unchanged. Only a busy page merges both
// into one render. So a suspect hook first closes its watch, and probes: it renders once more after the page has been
// quiet. If the arguments have changed even then, it fails. Otherwise it continues.
import { useEffect, useState } from 'react'
import { Fault } from '../../../runtime/faults/fault.ts'
import { differingField } from './compared-values.ts'

/** Results in a row whose render has changed the arguments. */
const suspectRenders = 5
/** Two renders within a shorter time can read the same `Date.now()`. */
const stableMs = 5
const quietMs = 100

export interface HookArguments {
  readonly hook: string
  /** The watch is replaced when this changes. */
  readonly identity: string
  /** Searched for the field to name in the error. */
  readonly values: unknown
}

/** Each probe is a new object, which is how its render is recognized. */
type Verdict =
  | { readonly phase: 'watching' | 'suspect'; readonly error?: undefined }
  | { readonly phase: 'probing'; readonly error: Fault | undefined }
  | { readonly phase: 'failed'; readonly error: Fault }

interface Render extends HookArguments {
  readonly result: unknown
  readonly verdict: Verdict
}

/** When any hook last probed. Two failed hooks of one component would otherwise probe in turns without end. */
let probedMs = -quietMs

class LoopGuard {
  #previous: Render | undefined
  #changedMs = 0
  #suspicions = 0

  /** Returns the cleanup of a probe that it has scheduled. */
  rendered(render: Render, decide: (verdict: Verdict) => void): (() => void) | undefined {
    const [previous = render, nowMs] = [this.#previous, performance.now()]
    const { verdict } = render
    const hasChanged = render.identity !== previous.identity
    if (hasChanged || this.#previous === undefined) this.#changedMs = nowMs
    this.#previous = render
    const isStable = nowMs - this.#changedMs >= stableMs
    if (isStable) this.#suspicions = 0
    if (verdict.phase === 'watching') {
      if (hasChanged && render.result !== previous.result && ++this.#suspicions >= suspectRenders)
        decide({ phase: 'suspect' })
    } else if (isStable) decide({ phase: 'watching' })
    else if (verdict.phase === 'probing') {
      if (verdict !== previous.verdict)
        decide({ phase: 'failed', error: verdict.error ?? loopFault(previous, render) })
    } else if (verdict.phase === 'suspect' || (verdict === previous.verdict && nowMs - probedMs >= quietMs)) {
      const timer = setTimeout(() => {
        probedMs = performance.now()
        decide({ phase: 'probing', error: verdict.error })
      }, quietMs)
      return () => clearTimeout(timer)
    }
    return undefined
  }
}

/** @param result the hook's own state, whose change causes a render */
export function useLoopGuard(
  given: HookArguments,
  result: unknown,
): { readonly isHalted: boolean; readonly error: Fault | undefined } {
  const [guard] = useState(() => new LoopGuard())
  const [verdict, decide] = useState<Verdict>({ phase: 'watching' })
  useEffect(() => guard.rendered({ ...given, result, verdict }, decide))
  return { isHalted: verdict.phase !== 'watching', error: verdict.error }
}

function loopFault(before: HookArguments, { hook, values }: HookArguments): Fault {
  const field = differingField(before.values, values)
  const subject = field === '' ? 'an argument' : `"${field}"`
  return new Fault('request-invalid', `Cannot watch with ${hook}: ${subject} differs in each render`, {
    hint: 'Keep the value in useState or useMemo. For the current time, update that state from a timer.',
    details: { field },
  })
}
