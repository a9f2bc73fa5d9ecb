// ls: lists actors.
import { actorsUnder } from '../../../framework/dispatch/actor-lookup.ts'
import {
  acrossNodes,
  choice,
  count,
  definition,
  option,
  optional,
  optionOr,
  path,
} from '../../../framework/parameters.ts'
import { listedDefault, listedMax, Scan } from '../../../framework/scan.ts'
import { locatedAt, placedAt } from '../../../framework/dispatch/location.ts'
import { homeOrAll } from '../../../framework/dispatch/routing.ts'
import { defineCommand } from '../../../framework/define.ts'
import type { ActorStatus, ActorView } from '../../../../../runtime/cell/diagnostics/inspect.ts'
import type { Located, NodeResult, ThreadResult, Placed } from '../../../framework/dispatch/location.ts'
import type { Command } from '../../../framework/define.ts'

export interface LsInput {
  readonly path: string | undefined
  readonly definition: string | undefined
  readonly status: ActorStatus | undefined
  readonly limit: number
  readonly node: string | undefined
}

export interface Listed {
  readonly actors: readonly (ActorView & Placed)[]
  /** Matches before the limit is applied. */
  readonly total: number
}

const statuses: readonly ActorStatus[] = ['running', 'starting', 'busy', 'suspended', 'stopping', 'failed']

export const ls: Command<LsInput, Listed> = defineCommand({
  name: 'ls',
  summary: 'List actors, parents before their children.',
  risk: 'low',
  role: 'view',
  parameters: {
    path: optional(path('only this actor and its descendants')),
    definition: option(definition('only actors of this definition')),
    status: option(choice('only actors in this status', statuses)),
    limit: optionOr(
      count(`maximum number of rows; default ${listedDefault}`, { min: 1, max: listedMax }),
      listedDefault,
    ),
    node: acrossNodes('all'),
  },
  examples: ['ls', 'ls bank --status failed', 'ls --definition counter --limit 1000'],
  runsIn: 'threads',
  where: ({ path: rootPath, limit }) => homeOrAll(rootPath, (parts) => mergeListed(parts, limit)),
  across: {
    unasked: ({ path: rootPath }) => (rootPath === undefined ? 'all' : 'own'),
    merge: (parts, { limit }) => listedOfNodes(parts, limit),
    listing: {
      pathsIfComplete: ({ actors, total }) =>
        actors.length < total ? undefined : actors.map((one) => one.path),
      add(result, subtree: Listed & Located, { limit }) {
        const { node } = subtree
        const actors = subtree.actors.map((actor) => (node === undefined ? actor : locatedAt(actor, node)))
        return { ...result, ...joined([result, { ...subtree, actors }], limit) }
      },
    },
  },
  view: async () => (await import('./ls.view.ts')).ls,
  run({ path: rootPath, definition: name, status, limit }, { local }) {
    if (name !== undefined) local.definitions.get(name)
    const actors: ActorView[] = []
    const isNarrowed = rootPath !== undefined || name !== undefined || status !== undefined
    const scan = new Scan('ls')
    let total = 0
    for (const cell of actorsUnder(local, rootPath)) {
      // Without a filter the total is already known.
      if (!isNarrowed && actors.length === limit) break
      scan.step()
      if (name !== undefined && cell.definition.name !== name) continue
      const view = actors.length < limit || status !== undefined ? local.operator.describe(cell) : undefined
      if (status !== undefined && view?.status !== status) continue
      total++
      if (view !== undefined && actors.length < limit) actors.push(view)
    }
    return { actors, total: isNarrowed ? total : local.runtime.host.totals.actors }
  },
})

function listedOfNodes(parts: readonly NodeResult<Listed>[], limit: number): Listed {
  const located = parts.map(({ data: { actors, total }, node }) => ({
    actors: actors.map((actor) => locatedAt(actor, node)),
    total,
  }))
  return joined(located, limit)
}

/** Concatenates the threads' lists, main thread first. */
export function mergeListed(parts: readonly ThreadResult<Listed>[], limit: number): Listed {
  const placed = parts.map(({ data: { actors, total }, ...location }) => ({
    actors: actors.map((actor) => placedAt(actor, location)),
    total,
  }))
  return joined(placed, limit)
}

/** An actor that has moved between two answers is in both lists. */
function joined(lists: readonly Listed[], limit: number): Listed {
  const byPath = new Map<string, Listed['actors'][number]>()
  let total = 0
  for (const list of lists) {
    total += list.total
    for (const actor of list.actors) {
      if (byPath.has(actor.path)) total--
      else byPath.set(actor.path, actor)
    }
  }
  return { actors: [...byPath.values()].slice(0, limit), total }
}
