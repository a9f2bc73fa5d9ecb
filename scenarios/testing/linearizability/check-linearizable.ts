// C-LIN: operations on a register, claim or lease are linearizable.
import { LinearSearch } from './search.ts'
import { broken, kept, unknown } from '../checkers/verdict.ts'
import type { LinearModel, Operation } from './model.ts'
import type { Verdict } from '../checkers/verdict.ts'

/** Search budget per key, about one second, so that a hard key cannot hide another's violation. Exceeding it gives `unknown`. */
export const linearStepsMax = 2_000_000

/**
 * Guarantee N4. After Wing and Gong, with Lowe's cache of states seen; each key by itself, since a history is linearizable if each key's is.
 * The reason of a breach names the first call that no order explains.
 */
export function checkLinearizable<State, Call, Reply>(
  model: LinearModel<State, Call, Reply>,
  operations: readonly Operation<Call, Reply>[],
  stepsMax: number = linearStepsMax,
): Verdict {
  let undecided: string | undefined
  for (const [key, ofKey] of Map.groupBy(operations, (operation) => operation.key)) {
    const found = new LinearSearch(model, ofKey, stepsMax).run()
    if (found === 'exhausted') undecided ??= key
    else if (found !== 'linear') return broken(`"${key}" is not linearizable: ${found.reason}`)
  }
  if (undecided !== undefined) return unknown(`"${undecided}" was not decided within ${stepsMax} steps`)
  return kept(operations.filter(({ outcome }) => outcome === 'ok').length, 'calls')
}
