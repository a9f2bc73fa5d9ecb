// Probe for the succeeded and failed message counts of root subtrees.
import { actorsUnder } from './actor-at.ts'
import { away } from '../../runtime/cell-flags.ts'
import { gather } from './gather.ts'
import { tallyOf } from '../../runtime/accounting.ts'
import type { Cell } from '../../runtime/cell.ts'
import type { Ground } from './ground.ts'
import type { Node } from '../node.ts'
import type { Probe } from './probe.ts'
import type { Tally } from '../../runtime/accounting.ts'

/** Maximum roots per request. */
export const talliedRootsMax = 100
/** Maximum actors scanned per root, in start order; keeps a request under 50 ms. */
const talliedActorsMax = 1_000

/** Cumulative since spawn; counters survive moves. */
export interface RootTally extends Tally {
  readonly path: string
  readonly definition: string
  /** The root's own. */
  readonly restarts: number
}

/** Omits roots that are not in this thread. */
export const tallies: Probe<readonly string[], RootTally[]> = {
  name: 'tallies',
  run: (ground, tops) =>
    tops.flatMap((top) => {
      const root = ground.runtime.cellAt(top)
      return root === undefined || (root.flags & away) !== 0 ? [] : [rootTally(ground, top, root)]
    }),
}

/** Collects the counts from all threads. */
export async function talliesOf(
  node: Node,
  tops: readonly string[],
  signal: AbortSignal,
): Promise<RootTally[]> {
  const { parts } = await gather(node, tallies, { input: tops, signal })
  return parts.flatMap(({ data }) => data)
}

function rootTally(ground: Ground, path: string, root: Cell): RootTally {
  let good = 0
  let failed = 0
  let actorsLeft = talliedActorsMax
  for (const cell of actorsUnder(ground, path)) {
    const own = tallyOf(cell)
    good += own.good
    failed += own.failed
    if (--actorsLeft === 0) break
  }
  return { path, definition: root.definition.name, restarts: root.rareIfAny?.restarts ?? 0, good, failed }
}
