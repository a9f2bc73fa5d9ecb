// filter, filter block, filter unblock: the packet filter's counters and its list of blocked sources.
import { acrossNodes, text } from '../../framework/parameters.ts'
import { requireCluster } from '../../framework/require-cluster.ts'
import { defineCommand } from '../../framework/define.ts'
import type { FanOut } from '../../framework/dispatch/fan-out.ts'
import type { FilterStatus, PacketFilter } from '../../../cluster/filter/packet-filter.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { Command } from '../../framework/define.ts'

export interface FilterInput {
  readonly node: string | undefined
}

export interface BlockInput extends FilterInput {
  readonly source: string
}

export interface FilterList {
  readonly filters: readonly (FilterStatus & { readonly node: string })[]
}

const across: FanOut<FilterInput, FilterList> = {
  unasked: () => 'own',
  merge: (parts) => ({ filters: parts.flatMap(({ data }) => data.filters) }),
}
const changing = {
  across,
  risk: 'high',
  role: 'admin',
  parameters: {
    source: text('an IP address, or a network such as 192.0.2.0/24'),
    node: acrossNodes('this one'),
  },
} as const

export const filter: Command<FilterInput, FilterList> = defineCommand({
  across,
  name: 'filter',
  summary: 'Show the packets that the kernel has counted for each peer and dropped from blocked sources.',
  details:
    'The filter is optional, and needs Linux and privileges. If it is unavailable, the output says why.',
  risk: 'low',
  role: 'view',
  parameters: { node: acrossNodes('this one') },
  examples: ['filter', 'filter --node all'],
  view: async () => (await import('./packet-filter.view.ts')).filter,
  run: (_input, { node }) => listOf(node, 'filter', (packetFilter) => packetFilter.status()),
})

export const filterBlock: Command<BlockInput, FilterList> = defineCommand({
  ...changing,
  name: 'filter block',
  summary: 'Drop all packets from a source in the kernel.',
  details:
    'It applies to every port of the filtered interface until the node stops. Members in a blocked network stay reachable.',
  examples: ['filter block 192.0.2.7', 'filter block 2001:db8::/32 --node all'],
  view: async () => (await import('./packet-filter.view.ts')).filter,
  run: ({ source }, { node }) => listOf(node, 'filter block', (packetFilter) => packetFilter.block(source)),
})

export const filterUnblock: Command<BlockInput, FilterList> = defineCommand({
  ...changing,
  name: 'filter unblock',
  summary: 'Accept packets from a blocked source again.',
  examples: ['filter unblock 192.0.2.7'],
  view: async () => (await import('./packet-filter.view.ts')).filter,
  run: ({ source }, { node }) =>
    listOf(node, 'filter unblock', (packetFilter) => packetFilter.unblock(source)),
})

async function listOf(
  node: CommandNode,
  command: string,
  run: (packetFilter: PacketFilter) => Promise<FilterStatus>,
): Promise<FilterList> {
  const status = await run(requireCluster(node, command).peerNetwork.packetFilter)
  return { filters: [{ node: node.name, ...status }] }
}
