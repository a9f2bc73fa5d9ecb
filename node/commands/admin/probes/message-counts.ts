// Probe for the succeeded and failed message counts of root subtrees.
import { actorsUnder } from '../../framework/dispatch/actor-lookup.ts'
import { detached } from '../../../../runtime/cell/cell-flags.ts'
import { gather } from '../../framework/dispatch/gather.ts'
import { tallyOf } from '../../../../runtime/cell/diagnostics/accounting.ts'
import type { Cell } from '../../../../runtime/cell/cell.ts'
import type { ThreadContext, CommandNode } from '../../framework/context.ts'
import type { Probe } from '../../framework/dispatch/probe.ts'
import type { Tally } from '../../../../runtime/cell/diagnostics/accounting.ts'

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
  run: (local, rootPaths) =>
    rootPaths.flatMap((rootPath) => {
      const root = local.runtime.cellAt(rootPath)
      return root === undefined || (root.flags & detached) !== 0 ? [] : [rootTally(local, rootPath, root)]
    }),
}

/** Collects the counts from all threads. */
export async function talliesOf(
  node: CommandNode,
  rootPaths: readonly string[],
  signal: AbortSignal,
): Promise<RootTally[]> {
  const { parts } = await gather(node, tallies, { input: rootPaths, signal })
  return parts.flatMap(({ data }) => data)
}

function rootTally(local: ThreadContext, path: string, root: Cell): RootTally {
  let good = 0
  let failed = 0
  let actorsLeft = talliedActorsMax
  for (const cell of actorsUnder(local, path)) {
    const own = tallyOf(cell)
    good += own.good
    failed += own.failed
    if (--actorsLeft === 0) break
  }
  return { path, definition: root.definition.name, restarts: root.extrasIfAny?.restarts ?? 0, good, failed }
}
