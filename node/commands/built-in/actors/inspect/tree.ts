// tree: shows the supervision tree.
import { actorAt } from '../../../framework/dispatch/actor-lookup.ts'
import { refusePassivated } from '../../../framework/dispatch/stored-entity.ts'
import { acrossNodes, count, optional, optionOr, path } from '../../../framework/parameters.ts'
import { listedDefault, listedMax } from '../../../framework/scan.ts'
import { locatedAt, placedAt } from '../../../framework/dispatch/location.ts'
import { homeOrAll } from '../../../framework/dispatch/routing.ts'
import { defineCommand } from '../../../framework/define.ts'
import type { Cell } from '../../../../../runtime/cell/cell.ts'
import type { ActorView } from '../../../../../runtime/cell/diagnostics/inspect.ts'
import type { NodeResult, ThreadResult, Placed } from '../../../framework/dispatch/location.ts'
import type { Command } from '../../../framework/define.ts'

export interface TreeInput {
  readonly path: string | undefined
  readonly depth: number
  readonly limit: number
  readonly node: string | undefined
}

/** An actor and its visible descendants. */
export interface Branch extends ActorView, Placed {
  readonly name: string
  readonly below: readonly Branch[]
  /** Children that are not shown. */
  readonly left: number
}

/** How many actors a node has, and how many roots of it are not shown. */
export interface NodeCount {
  readonly node: string
  readonly total: number
  readonly left: number
}

export interface TreeResult {
  /** The first node, if there are several. */
  readonly node: string
  /** Per-node counts, local node first; omitted for a local query. */
  readonly nodes?: readonly NodeCount[]
  /** The actor that was asked for; null for the whole node. */
  readonly path: string | null
  readonly branches: readonly Branch[]
  /** Roots that are not shown. */
  readonly left: number
  /** Actors of the whole node. */
  readonly total: number
}

const depthMax = 256

export const tree: Command<TreeInput, TreeResult> = defineCommand({
  name: 'tree',
  summary: 'Show the supervision tree.',
  risk: 'low',
  role: 'view',
  parameters: {
    path: optional(path('only this actor and its descendants')),
    depth: optionOr(count('maximum depth; default unlimited', { min: 1, max: depthMax }), depthMax),
    limit: optionOr(
      count(`maximum number of actors; default ${listedDefault}`, { min: 1, max: listedMax }),
      listedDefault,
    ),
    node: acrossNodes('all'),
  },
  examples: ['tree', 'tree bank --depth 2'],
  runsIn: 'threads',
  where: ({ path: rootPath, limit }) => ({
    ...homeOrAll<TreeResult>(rootPath, (parts) => mergeTrees(parts, limit)),
    stored: refusePassivated,
  }),
  across: {
    unasked: ({ path: rootPath }) => (rootPath === undefined ? 'all' : 'own'),
    merge: (parts, { limit }) => mergeNodeTrees(parts, limit),
    listing: {
      pathsIfComplete: ({ branches, left }) => (left > 0 ? undefined : branches.map((root) => root.path)),
      add: (result, subtree, { limit }) => withRoot(result, subtree, limit),
    },
  },
  view: async () => (await import('./tree.view.ts')).tree,
  run({ path: rootPath, depth, limit }, { local }) {
    const room = { left: limit }
    const grow = (cell: Cell, levels: number): Branch => {
      room.left--
      const below: Branch[] = []
      for (
        let child = cell.firstChild;
        child !== undefined && levels > 1 && room.left > 0;
        child = child.next
      ) {
        below.push(grow(child, levels - 1))
      }
      return {
        ...local.operator.describe(cell),
        name: cell.name,
        below,
        left: cell.childCount - below.length,
      }
    }
    const { guardian, host } = local.runtime
    const branches: Branch[] = []
    if (rootPath !== undefined) branches.push(grow(actorAt(local, rootPath), depth))
    else {
      for (let root = guardian.firstChild; root !== undefined && room.left > 0; root = root.next)
        branches.push(grow(root, depth))
    }
    const left = rootPath === undefined ? guardian.childCount - branches.length : 0
    return { node: local.name, path: rootPath ?? null, branches, left, total: host.totals.actors }
  },
})

/** Merges the threads' trees, main thread first, up to `limit` actors. */
export function mergeTrees(parts: readonly ThreadResult<TreeResult>[], limit: number): TreeResult {
  const forest = new Forest(limit)
  const counts = parts.map(({ data, ...location }) => forest.add(data, (root) => placedAt(root, location)))
  const { node = '', path: rootPath = null } = parts[0]?.data ?? {}
  return { node, path: rootPath, branches: forest.branches, ...sumOf(counts) }
}

function mergeNodeTrees(parts: readonly NodeResult<TreeResult>[], limit: number): TreeResult {
  const forest = new Forest(limit)
  const nodes = parts.map(({ data, node }) => ({
    node,
    ...forest.add(data, (root) => locatedAt(root, node)),
  }))
  const { node = '' } = parts[0] ?? {}
  return { node, nodes, path: parts[0]?.data.path ?? null, branches: forest.branches, ...sumOf(nodes) }
}

/** Adds the tree of one root to that of whole nodes. */
function withRoot(result: TreeResult, { node, branches }: TreeResult, limit: number): TreeResult {
  const forest = new Forest(limit)
  forest.add(result, (root) => root)
  const total = branches.reduce((sum, root) => sum + sizeOf(root), 0)
  const { nodes } = result
  const added = forest.add({ branches, total, left: 0 }, (root) => (nodes ? locatedAt(root, node) : root))
  const counted = (one: NodeCount): NodeCount => (one.node === node ? { node, ...sumOf([one, added]) } : one)
  return {
    ...result,
    ...(nodes && { nodes: nodes.map(counted) }),
    branches: forest.branches,
    ...sumOf([result, added]),
  }
}

type Counts = Omit<NodeCount, 'node'>

/** Collects the roots of several answers, up to a number of actors. */
class Forest {
  readonly branches: Branch[] = []
  readonly #paths = new Set<string>()
  readonly #room: { left: number }

  constructor(limit: number) {
    this.#room = { left: limit }
  }

  /** @returns the answer's counts, without the roots that have moved there since an earlier answer showed them */
  add(answer: Counts & Pick<TreeResult, 'branches'>, mark: (root: Branch) => Branch): Counts {
    let { total, left } = answer
    for (const root of answer.branches) {
      if (this.#paths.has(root.path)) total -= sizeOf(root)
      else if (this.#room.left > 0) this.branches.push(mark(pruned(root, this.#room)))
      else left++
      this.#paths.add(root.path)
    }
    return { total, left }
  }
}

function sumOf(counts: readonly Counts[]): Counts {
  return {
    total: counts.reduce((sum, { total }) => sum + total, 0),
    left: counts.reduce((sum, { left }) => sum + left, 0),
  }
}

/** A child that is not shown counts as one actor. */
function sizeOf({ below, left }: Branch): number {
  return below.reduce((sum, child) => sum + sizeOf(child), 1 + left)
}

/** Prunes a branch to the remaining budget. */
function pruned(branch: Branch, room: { left: number }): Branch {
  room.left--
  const below: Branch[] = []
  for (const child of branch.below) if (room.left > 0) below.push(pruned(child, room))
  return { ...branch, below, left: branch.left + branch.below.length - below.length }
}
