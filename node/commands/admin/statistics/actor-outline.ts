// A bounded selection of each thread's supervision trees, with the other actors as counts.
import { gather } from '../../framework/dispatch/gather.ts'
import { inputOf } from '../../framework/input.ts'
import { listedMax } from '../../framework/scan.ts'
import { count, repeated, text } from '../../framework/parameters.ts'
import { rowOf } from './actor-scan.ts'
import { threadTimeoutMs } from './node-query.ts'
import { descendants } from '../../../../runtime/cell/lookup.ts'
import type { Cell } from '../../../../runtime/cell/cell.ts'
import type { Gathered } from '../../framework/dispatch/gather.ts'
import type { Probe } from '../../framework/dispatch/probe.ts'
import type { AnySignature } from '../../framework/signature.ts'
import type { ScanResult } from './actor-scan.ts'
import type { NodeQuery } from './node-query.ts'

interface OutlineRequest {
  readonly entityTypes?: readonly string[]
  /** Roots of these definitions, and anonymous roots, get only the room that the others leave. */
  readonly builtIn?: readonly string[]
  readonly limit: number
}

/** `total` does not include the entities. */
export interface Outline extends Pick<ScanResult, 'rows' | 'total'> {
  readonly entities: number
}

/** Descendants that the inspector's map shows of one root. */
const descendantsMax = 12

const signature: AnySignature = {
  name: 'outline',
  summary: 'Outline the supervision trees.',
  risk: 'medium',
  role: 'view',
  examples: [],
  parameters: {
    entityTypes: repeated(text('definition name')),
    builtIn: repeated(text('definition name')),
    limit: count('rows', { min: 0, max: listedMax }),
  },
}

export const outlineProbe: Probe<OutlineRequest, Outline> = {
  name: 'thread-outline',
  run({ runtime: { guardian, host } }, request) {
    const { limit } = request
    const { own, others, entities } = newestRoots(guardian, request)
    const cells = treesOf(own, limit)
    cells.push(...treesOf(others, limit - cells.length))
    return { rows: cells.map(rowOf), total: host.totals.actors - entities, entities }
  },
}

export const nodeOutline: NodeQuery<Gathered<Outline>> = {
  name: 'node-outline',
  run(node, given, signal) {
    const input = inputOf(signature, Object(given) as Record<string, unknown>) as unknown as OutlineRequest
    return gather(node, outlineProbe, { input, signal, ms: threadTimeoutMs })
  },
}

/** Newest first, so that a root that has just moved or failed over is selected however full its thread is. */
function newestRoots(
  guardian: Cell,
  request: OutlineRequest,
): { own: Cell[]; others: Cell[]; entities: number } {
  const entityTypes = new Set(request.entityTypes)
  const builtIn = new Set(request.builtIn)
  const found = { own: [] as Cell[], others: [] as Cell[], entities: 0 }
  for (let root = guardian.lastChild; root !== undefined; root = root.previous) {
    const { name } = root.definition
    if (entityTypes.has(name)) found.entities++
    else if (found.own.length < request.limit) {
      const group = builtIn.has(name) || root.path.includes('$') ? found.others : found.own
      if (group.length < request.limit) group.push(root)
    }
  }
  return found
}

/** At most `limit` actors, parents first. Roots get their room before any descendant does. */
function treesOf(newest: readonly Cell[], limit: number): Cell[] {
  const roots = newest.slice(0, limit)
  let room = limit - roots.length
  const trees = roots.map((root) => {
    const shown = [...descendants(root).take(Math.min(room, descendantsMax))]
    room -= shown.length
    return [root].concat(shown)
  })
  return trees.toReversed().flat()
}
