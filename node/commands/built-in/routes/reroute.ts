// reroute: moves the connection between two nodes onto another path.
import { argumentInvalid } from '../../framework/input.ts'
import { duration, flag, nodeName, option, optionOr, repeated } from '../../framework/parameters.ts'
import { pinMsMax } from '../../../../transports/mesh/tunnels/tunnel-request.ts'
import { requireCluster } from '../../framework/require-cluster.ts'
import { requireMember } from '../../framework/require-member.ts'
import { routeLine } from './routes.ts'
import { defineCommand } from '../../framework/define.ts'
import type { RouteList } from './routes.ts'
import type { Command } from '../../framework/define.ts'

/** How long `reroute` keeps a connection on its new path. */
export const rerouteMsDefault = 600_000

export interface RerouteInput {
  readonly to: string
  readonly via: readonly string[]
  readonly for: number
  readonly undo: boolean
  readonly node: string | undefined
}

export const reroute: Command<RerouteInput, Pick<RouteList, 'routes'>> = defineCommand({
  name: 'reroute',
  summary: 'Move the connection to a node onto another path.',
  details:
    'Without --via, it takes the best path other than the current one. No message is lost or reordered. ' +
    'Automatic routing resumes after the given time, or earlier if the path fails.',
  risk: 'high',
  role: 'operate',
  parameters: {
    to: nodeName('the node at the other end'),
    via: repeated(nodeName('a node to relay the connection; repeat it in path order')),
    for: optionOr(duration('how long to keep the path', { min: 1_000, max: pinMsMax }), rerouteMsDefault),
    undo: flag('return to the direct link now'),
    node: option(nodeName('the node at this end; default this one')),
  },
  examples: ['reroute c', 'reroute c --via b --for 1h', 'reroute c --undo'],
  across: { unasked: () => 'own', merge: (parts) => ({ routes: parts.flatMap(({ data }) => data.routes) }) },
  view: async () => (await import('./routes.view.ts')).reroute,
  async run(input, { node }) {
    const cluster = requireCluster(node, 'reroute')
    if (input.node === 'all') throw invalid('node', input.node, 'one node')
    if (input.to === node.name) throw invalid('to', input.to, 'another node')
    if (input.undo && input.via.length > 0) throw invalid('via', input.via[0], 'either --via or --undo')
    const to = requireMember(cluster.facts, input.to, 'reroute')
    const via = input.via.map((name) => requireMember(cluster.facts, name, 'reroute').peer)
    await cluster.peerNetwork.mesh.reroute(
      to.peer,
      input.undo || via.length > 0 ? via : undefined,
      input.for,
      to.name,
    )
    return { routes: [routeLine(cluster, node.name, to)] }
  },
})

function invalid(name: string, value: string | undefined, allowed: string): Error {
  return argumentInvalid({ command: 'reroute', name }, value, allowed)
}
