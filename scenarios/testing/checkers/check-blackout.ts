// C-BLACKOUT: an ask to a moving root completes within the documented bound.
import { broken, kept } from './verdict.ts'
import type { Verdict } from './verdict.ts'

/** An ask that was sent when the move of its root began. */
export interface Wait {
  readonly root: string
  readonly ms: number
}

/** Guarantee M5. @param msMax the maximum wait */
export function checkBlackout(waits: readonly Wait[], msMax: number): Verdict {
  const inOrder = waits.toSorted((a, b) => a.ms - b.ms)
  const longest = inOrder.at(-1)
  if (longest === undefined) return kept(0, 'moves')
  if (longest.ms > msMax)
    return broken(
      `an ask to "${longest.root}" during its move waited ${longest.ms} ms; the limit is ${msMax}`,
    )
  const middle = inOrder[Math.floor(inOrder.length / 2)]?.ms ?? 0
  const told = `half of them within ${middle.toFixed(1)} ms, all within ${longest.ms.toFixed(1)} of ${msMax}`
  return { holds: true, reason: `kept over ${waits.length} moves, ${told}` }
}
