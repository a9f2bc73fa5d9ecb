// routes: shows the path from a node to each other member, with its latency and loss.
import { acrossNodes, flag } from '../../framework/parameters.ts'
import { requireCluster } from '../../framework/require-cluster.ts'
import { defineCommand } from '../../framework/define.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { Incomplete } from '../../framework/dispatch/execute-on-node.ts'
import type { Member } from '../../../../runtime/cluster/state/member.ts'
import type { RelayStatistics } from '../../../../transports/mesh/tunnels/tunnels.ts'
import type { RouteLine } from '../../admin/statistics/statistics.ts'
import type { Command } from '../../framework/define.ts'

export interface RoutesInput {
  readonly node: string | undefined
  readonly indirect: boolean
}

export interface RelayLine extends RelayStatistics {
  readonly node: string
}

export interface RouteList extends Incomplete {
  readonly routes: readonly RouteLine[]
  readonly relays: readonly RelayLine[]
}

export const routes: Command<RoutesInput, RouteList> = defineCommand({
  name: 'routes',
  summary: 'Show the path to each other node, with its latency and loss.',
  details:
    'A connection goes through other nodes while its direct link is down or much worse than another path. See also "reroute".',
  risk: 'low',
  role: 'view',
  parameters: { node: acrossNodes('this one'), indirect: flag('leave out direct connections') },
  examples: ['routes', 'routes --node all --indirect'],
  across: {
    unasked: () => 'own',
    merge: (parts) => ({
      routes: parts.flatMap(({ data }) => data.routes),
      relays: parts.flatMap(({ data }) => data.relays),
    }),
  },
  view: async () => (await import('./routes.view.ts')).routes,
  run({ indirect }, { node }) {
    const cluster = requireCluster(node, 'routes')
    const lines = [...cluster.facts.members()]
      .filter(({ name }) => name !== node.name)
      .map((member) => routeLine(cluster, node.name, member))
    return {
      routes: lines.filter(({ state }) => !indirect || state !== 'direct'),
      relays: [{ node: node.name, ...cluster.peerNetwork.mesh.relayed }],
    }
  },
})

export function routeLine({ peerNetwork, facts }: Cluster, node: string, to: Member): RouteLine {
  const route = peerNetwork.mesh.routes.get(to.peer)
  const current = route?.current?.isSilent === false ? route.current : undefined
  return {
    node,
    to: to.name,
    state: current?.stream.way ?? 'down',
    via: current?.via.map((peer) => facts.memberByPeer(peer)?.name ?? peer) ?? [],
    rttMs: rounded(current?.quality.rttMs),
    loss: rounded(current?.quality.loss),
    directRttMs: rounded(route?.direct?.rttMs),
    directLoss: rounded(route?.direct?.loss),
    switches: route?.switches ?? 0,
    pinnedMs: Math.round(route?.pinnedMs ?? 0),
    isCompressed: current?.stream.isCompressed ?? false,
  }
}

function rounded(value: number | undefined): number | null {
  return value === undefined ? null : Math.round(value * 1_000) / 1_000
}
