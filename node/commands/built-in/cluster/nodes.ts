// nodes: lists cluster members and their connectivity from this node.
import { requireCluster } from '../../framework/require-cluster.ts'
import { expired } from '../../../../runtime/time/timeout.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { nodeStats, parseNodeStats, nodeStatsName } from '../../admin/probes/node-stats.ts'
import { runOnMember } from '../../framework/dispatch/command-client.ts'
import { voterIdOf } from '../../../cluster/consensus/voter-id.ts'
import { defineCommand } from '../../framework/define.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { Member, MemberStatus } from '../../../../runtime/cluster/state/member.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { NodeStats } from '../../admin/probes/node-stats.ts'
import type { NodeKind } from '../../../../runtime/contracts/transport.ts'
import type { Command } from '../../framework/define.ts'

export type NodesInput = Readonly<Record<string, never>>

/** `up` responded · `down` not connected · `silent` connected but timed out · `self` this node */
export type LinkState = 'self' | 'up' | 'down' | 'silent'

export interface NodeLine {
  readonly name: string
  /** The member number, unique per incarnation. */
  readonly number: number
  readonly kind: NodeKind
  readonly status: MemberStatus
  /** Its version of Troupe; null if the node did not report it. */
  readonly release: string | null
  /** `leader`, `voter`, or neither. */
  readonly council: 'leader' | 'voter' | ''
  /** Last reported utilization, from 0 to 1. */
  readonly load: number
  /** Named roots. */
  readonly roots: number
  /** Null if the node did not report it. */
  readonly actors: number | null
  /** Definitions that it can run. */
  readonly definitions: number
  readonly link: LinkState
  /** Null if the node did not respond. */
  readonly rttMs: number | null
  /** Whether its lease has expired; null if the node did not report it. */
  readonly isFrozen: boolean | null
  /** Whether this node suspects that it is gone. */
  readonly isSuspected: boolean
  readonly labels: readonly string[]
  readonly addresses: readonly string[]
}

export interface NodeList {
  readonly cluster: string
  /** The node that was asked. */
  readonly node: string
  readonly view: number
  readonly nodes: readonly NodeLine[]
}

/** Timeout for a node's statistics. */
const pingTimeoutMs = 500

export const nodes: Command<NodesInput, NodeList> = defineCommand({
  name: 'nodes',
  summary: 'List cluster members with their status, release, load and connectivity.',
  details: 'An unresponsive node remains a member until the council removes it; see "views".',
  risk: 'low',
  role: 'view',
  parameters: {},
  examples: ['nodes', 'nodes --json'],
  view: async () => (await import('./nodes.view.ts')).nodes,
  async run(_input, { node, signal }) {
    const cluster = requireCluster(node, 'nodes')
    const { facts } = cluster
    const members = [...facts.members()]
    const heard = await Promise.all(members.map((member) => ping(node, member, signal)))
    const lines = members.map((member, index) => lineOf(cluster, member, heard[index] ?? nothing))
    return { cluster: cluster.id, node: node.name, view: facts.view, nodes: lines }
  },
})

interface PingResult {
  readonly stats: NodeStats | undefined
  readonly rttMs: number | undefined
}

const nothing: PingResult = { stats: undefined, rttMs: undefined }

async function ping(node: CommandNode, member: Member, signal: AbortSignal): Promise<PingResult> {
  const { cluster, runtime } = node
  if (cluster?.member === member.number) return { stats: await nodeStats(node, signal), rttMs: 0 }
  const { clock } = runtime.host
  const startMs = clock.now()
  const took = (): number => Math.round((clock.now() - startMs) * 1_000) / 1_000
  try {
    const answer = await runOnMember(node, member.number, {
      name: nodeStatsName,
      input: null,
      ms: pingTimeoutMs,
      signal,
    })
    return answer === expired ? nothing : { stats: parseNodeStats(answer), rttMs: took() }
  } catch (error) {
    if (signal.aborted || !Fault.is(error)) throw error
    // A refusal still proves that the node is reachable.
    return error.code === 'call-forbidden' ? { stats: undefined, rttMs: took() } : nothing
  }
}

function lineOf(cluster: Cluster, member: Member, { stats: own, rttMs }: PingResult): NodeLine {
  const { number, name, kind, status, load, hosts, labels, addresses } = member
  return {
    name,
    number,
    kind,
    status,
    release: own?.release ?? null,
    council: councilMark(cluster, member),
    load,
    roots: cluster.facts.homeCountOf(number),
    actors: own?.actors ?? null,
    definitions: hosts.length,
    link: linkOf(cluster, number, rttMs),
    rttMs: rttMs ?? null,
    isFrozen: own?.isFrozen ?? null,
    isSuspected:
      cluster.monitorDriver?.failureMonitor.opinions.some((suspicion) => suspicion.member === number) ??
      false,
    labels,
    addresses,
  }
}

function councilMark({ councilClient }: Cluster, { peer }: Member): NodeLine['council'] {
  const voterId = voterIdOf(peer)
  if (councilClient.council.leader === voterId) return 'leader'
  return councilClient.council.voters.includes(voterId) ? 'voter' : ''
}

function linkOf(cluster: Cluster, number: number, rttMs: number | undefined): LinkState {
  if (number === cluster.member) return 'self'
  if (rttMs !== undefined) return 'up'
  return cluster.talk(number)?.line.isAttached === true ? 'silent' : 'down'
}
