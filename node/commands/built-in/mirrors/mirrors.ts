// mirrors: reports journal replicas and their lag.
import { acrossNodes, optional, path } from '../../framework/parameters.ts'
import { requireCluster } from '../../framework/require-cluster.ts'
import { replicaStatus, withLags } from '../../admin/statistics/replica-status.ts'
import { locatedAt } from '../../framework/dispatch/location.ts'
import { defineCommand } from '../../framework/define.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { ReplicaRow } from '../../admin/statistics/replica-status.ts'
import type { Located } from '../../framework/dispatch/location.ts'
import type { Command } from '../../framework/define.ts'

export interface MirrorsInput {
  readonly actor: string | undefined
  readonly node: string | undefined
}

/** One mirror of a node. */
export interface MirrorLine extends Located {
  /** Its name; null where the node has none. */
  readonly mirror: string | null
  /** Durable roots and shards to replicate, and for how many it is in sync. */
  readonly roots: number
  readonly held: number
  /** Actors with writes waiting for replication. */
  readonly behind: number
  /** How long a response has been outstanding; 0 if none is. */
  readonly lateMs: number
}

export interface MirrorList {
  readonly mirrors: readonly MirrorLine[]
  /** Per-node status of the requested actor. */
  readonly copies: readonly ReplicaRow[]
}

export const mirrors: Command<MirrorsInput, MirrorList> = defineCommand({
  name: 'mirrors',
  summary: 'Show the journal replicas of each node and their replication lag.',
  details:
    'With ACTOR, shows its records on each node, including former homes. When a node is lost, an up-to-date mirror takes over.',
  risk: 'low',
  role: 'view',
  parameters: { actor: optional(path('only this actor')), node: acrossNodes('all') },
  examples: ['mirrors', 'mirrors bank/ada'],
  across: {
    unasked: () => 'all',
    merge: (parts) => ({
      mirrors: parts.flatMap(({ data, node }) => data.mirrors.map((line) => locatedAt(line, node))),
      copies: withLags(parts.flatMap(({ data, node }) => data.copies.map((line) => locatedAt(line, node)))),
    }),
  },
  view: async () => (await import('./mirrors.view.ts')).mirrors,
  async run({ actor }, { node }) {
    const cluster = requireCluster(node, 'mirrors')
    if (actor === undefined) return { mirrors: mirrorsOf(cluster, node.runtime.host.clock.now()), copies: [] }
    const copy = await replicaStatus(node, cluster, actor)
    return { mirrors: [], copies: copy === undefined ? [] : [copy] }
  },
})

/** This node's mirrors: a placeholder row if it has none, and no rows if it has no journal. */
export function mirrorsOf({ facts, member: self, mirrors: own }: Cluster, nowMs: number): MirrorLine[] {
  if (own === undefined) return []
  const assigned = facts.member(self)?.mirrors ?? []
  if (assigned.length === 0) return [{ mirror: null, roots: 0, held: 0, behind: 0, lateMs: 0 }]
  const { ownership, sets, pool } = own
  const keys = ownership
    .keys()
    .filter((key) => sets.has(key, self) && ownership.ofKey(key)?.isMirrored === true)
  return assigned.map((member) => {
    const { behind = 0, laggingSinceMs = Infinity } = pool.shared.get(member) ?? {}
    return {
      mirror: facts.member(member)?.name ?? `member ${member}`,
      held: keys.filter((key) => sets.has(key, member)).length,
      roots: keys.length,
      behind,
      lateMs: Math.max(0, Math.round(nowMs - laggingSinceMs)),
    }
  })
}
