// cluster simulate-partition: predicts which nodes would continue, freeze or be removed in a partition.
import { actorOnLoss } from '../../../../runtime/cluster/state/home.ts'
import { argumentInvalid } from '../../framework/input.ts'
import { requireCluster } from '../../framework/require-cluster.ts'
import { cutBetween, simulatePartition } from '../../../../runtime/cluster/failure/partition.ts'
import { isOpen } from '../../../../runtime/cluster/state/member.ts'
import { requireMember } from '../../framework/require-member.ts'
import { voterIdOf } from '../../../cluster/consensus/voter-id.ts'
import { text } from '../../framework/parameters.ts'
import { defineCommand } from '../../framework/define.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type {
  PartitionFacts,
  MemberOutcome,
  PartitionMember,
} from '../../../../runtime/cluster/failure/partition.ts'
import type { Command } from '../../framework/define.ts'

export interface SimulateInput {
  readonly sides: string
}

export interface SimulatedNode {
  readonly node: string
  /** Which side it is on, from 1. */
  readonly side: number
  readonly fate: MemberOutcome
  /** Roots it would take over. */
  readonly gains: number
}

export interface Simulated {
  readonly sides: readonly (readonly string[])[]
  /** The resulting leader; null without a quorum. */
  readonly leader: string | null
  readonly quorum: number
  readonly nodes: readonly SimulatedNode[]
  readonly waiting: number
  readonly stopped: number
  readonly homeless: number
  /** Human-readable explanation. */
  readonly lines: readonly string[]
}

/** Maximum roots counted per member. */
const homesCountedMax = 100_000

export const simulate: Command<SimulateInput, Simulated> = defineCommand({
  name: 'cluster simulate-partition',
  summary: 'Predict the outcome of a network partition without causing one.',
  details:
    'Separate node names with commas and sides with "|". Unlisted nodes form one more side. Only the final state is shown.',
  risk: 'low',
  role: 'view',
  parameters: { sides: { ...text('groups of connected nodes, such as a,b|c'), place: 'option' } },
  examples: [`cluster simulate-partition --sides 'a,b|c'`, 'cluster simulate-partition --sides c'],
  view: async () => (await import('./simulate-partition.view.ts')).simulate,
  run({ sides: text_ }, { node }) {
    const cluster = requireCluster(node, 'cluster simulate-partition')
    const sides = sidesFrom(cluster, text_)
    const facts = factsOf(cluster, sides)
    const outcome = simulatePartition(facts)
    const nameOf = (number: number): string => cluster.facts.member(number)?.name ?? String(number)
    return {
      sides: sides.map((side) => side.map(nameOf)),
      leader: outcome.leader === undefined ? null : nameOf(outcome.leader),
      quorum: outcome.quorum,
      nodes: facts.members.map(({ member, name }) => ({
        node: name,
        side: sides.findIndex((side) => side.includes(member)) + 1,
        fate: outcome.fates.get(member) ?? 'frozen',
        gains: outcome.rehomed.get(member) ?? 0,
      })),
      waiting: outcome.waiting,
      stopped: outcome.stopped,
      homeless: outcome.homeless,
      lines: outcome.lines,
    }
  },
})

/** @throws {Fault} `node-unknown` · `argument-invalid` if sides overlap or there is only one */
function sidesFrom({ facts }: Cluster, written: string): number[][] {
  const place = { command: 'cluster simulate-partition', name: 'sides' }
  const named = written.split('|').map((side) =>
    side
      .split(',')
      .map((name) => name.trim())
      .filter((name) => name !== '')
      .map((name) => requireMember(facts, name, place.command).number),
  )
  const all = named.flat()
  if (new Set(all).size < all.length) throw argumentInvalid(place, written, 'sides that share no node')
  const rest = [...facts.members()].map(({ number }) => number).filter((number) => !all.includes(number))
  const sides = [...named, rest].filter((side) => side.length > 0)
  if (sides.length > 1) return sides
  throw argumentInvalid(
    place,
    written,
    'two sides or more',
    'Separate the sides with "|", or leave some nodes out.',
  )
}

function factsOf(cluster: Cluster, sides: readonly (readonly number[])[]): PartitionFacts {
  const { facts, councilClient } = cluster
  const { voters, leader } = councilClient.council
  const members: PartitionMember[] = [...facts.members()].map((member) => ({
    member: member.number,
    name: member.name,
    isVoter: voters.includes(voterIdOf(member.peer)),
    roots: rootsOf(cluster, member.number),
    canHost: isOpen(member),
  }))
  const cut = sides.flatMap((side, index) =>
    sides.slice(index + 1).flatMap((other) => cutBetween(side, other)),
  )
  const leading = [...facts.members()].find(({ peer }) => voterIdOf(peer) === leader)
  return { members, leader: leading?.number, cut }
}

function rootsOf({ facts }: Cluster, member: number): PartitionMember['roots'] {
  const roots = { rehome: 0, wait: 0, stop: 0 }
  let counted = 0
  for (const home of facts.homesOf(member)) {
    const onLoss = actorOnLoss(home)
    roots[onLoss === 'follow' ? 'wait' : onLoss]++
    if (++counted >= homesCountedMax) break
  }
  return roots
}
