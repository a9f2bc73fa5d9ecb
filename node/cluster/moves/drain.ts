// Drains a node for shutdown or maintenance by moving its actors to other nodes under live traffic.
import { failsOver } from '../../../runtime/cluster/state/home.ts'
import { planDrain } from '../../../runtime/cluster/placement/drain-plan.ts'
import { decodeSpawnSpec } from '../roots/spawn-spec.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { DrainPlanOptions } from '../../../runtime/cluster/placement/drain-plan.ts'
import type { MoveAllOptions, MoveEnd, NodeMoves, MoveTarget } from './moves.ts'
import type { Home } from '../../../runtime/cluster/state/home.ts'

/** The subset of `Cluster` that draining needs. */
export interface DrainContext {
  readonly facts: ClusterFacts
  readonly member: number
  readonly moves: Pick<NodeMoves, 'moveAll' | 'nameless'>
  warn(message: string): void
}

/**
 * Moves a node's roots to other nodes concurrently. If a target lacks a descendant's definition, retries on a node
 * that has it.
 * @param options selects the roots; default all named roots
 * @returns results in completion order; `definition-unhosted` for a root that no node can host
 */
export async function* drainNode(
  { facts, moves }: Pick<DrainContext, 'facts' | 'moves'>,
  from: number,
  options: MoveAllOptions & DrainPlanOptions = {},
): AsyncGenerator<MoveEnd, void, undefined> {
  const needs = new Map<string, readonly string[]>()
  let leaving = planDrain(facts, from, options)
  while (leaving.length > 0) {
    const targets = new Map<string, string>()
    for (const { top: rootPath, definition, to } of leaving) {
      if (to === undefined)
        yield {
          path: rootPath,
          fault: noHostFault(rootPath, [definition, ...(needs.get(rootPath) ?? [])].join(' and ')),
        }
      else targets.set(rootPath, to)
    }
    const refused = new Set<string>()
    const target = (path: string): MoveTarget => ({ node: targets.get(path) ?? '' })
    for await (const end of moves.moveAll(targets.keys(), target, options)) {
      const known = needs.get(end.path) ?? []
      const missing = missingDefinition(end.fault)
      // Terminates because each retry adds a required definition.
      if (missing === undefined || known.includes(missing)) yield end
      else {
        needs.set(end.path, [...known, missing])
        refused.add(end.path)
      }
    }
    leaving = planDrain(facts, from, { ...options, needs }).filter(({ top }) => refused.has(top))
  }
}

/** The missing definition that caused a rejection, if any. */
function missingDefinition(fault: Fault | undefined): string | undefined {
  const { definition } = Object(fault?.details) as { readonly definition?: unknown }
  return fault?.code === 'definition-unhosted' && typeof definition === 'string' ? definition : undefined
}

/** Moves what `selectRoots` selects. @returns the faults that another attempt may avoid */
export async function moveFailoverRoots(
  cluster: DrainContext,
  options: MoveAllOptions = {},
): Promise<Fault[]> {
  const ends = await Array.fromAsync(
    drainNode(cluster, cluster.member, { ...(await selectRoots(cluster)), ...options }),
  )
  return ends.flatMap(({ fault }) =>
    fault === undefined || fault.code === 'definition-unhosted' ? [] : [fault],
  )
}

/** Selects the roots that fail over rather than wait or stop, and the placed children that restart in place. */
export async function selectRoots({ moves, member }: DrainContext): Promise<DrainPlanOptions> {
  return {
    isWanted: (home) => failsOver(home) || isPlacedChild(home),
    nameless: (await moves.nameless(member)).filter(failsOver),
  }
}

function isPlacedChild(home: Home): boolean {
  try {
    return decodeSpawnSpec(home, 0, (path) => ({ path })).options.remoteParent !== undefined
  } catch {
    // A root that cannot be started elsewhere may have no readable spec.
    return false
  }
}

function noHostFault(rootPath: string, definition: string): Fault {
  return new Fault(
    'definition-unhosted',
    `Cannot move "${rootPath}": no other node is up that hosts ${definition}`,
    {
      hint: 'Load the same version on another node, or a newer one with an upgrade.',
      details: { definition },
    },
  )
}
