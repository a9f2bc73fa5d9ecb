// mirrors: reports journal replicas and their lag.
import { acrossNodes, optional, path } from '../../framework/parameters.ts'
import { requireCluster } from '../../framework/require-cluster.ts'
import { replicaStatus, withLags } from '../../admin/statistics/replica-status.ts'
import { locatedAt } from '../../framework/dispatch/location.ts'
import { defineCommand } from '../../framework/define.ts'
import { mirrorsOf } from '../../admin/statistics/mirror-lines.ts'
import type { ReplicaRow } from '../../admin/statistics/replica-status.ts'
import type { Command } from '../../framework/define.ts'
import type { MirrorLine } from '../../admin/statistics/mirror-lines.ts'

export interface MirrorsInput {
  readonly actor: string | undefined
  readonly node: string | undefined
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
