// homes: lists the named roots of the cluster, and which node has each of them.
import { actorOnLoss } from '../../../../runtime/cluster/state/home.ts'
import { actorGlob } from '../../../journal/actor-glob.ts'
import { requireCluster } from '../../framework/require-cluster.ts'
import { count, nodeName, option, optional, optionOr, text } from '../../framework/parameters.ts'
import { listedDefault, listedMax } from '../../framework/scan.ts'
import { requireMember } from '../../framework/require-member.ts'
import { defineCommand } from '../../framework/define.ts'
import type { ClusterFacts } from '../../../../runtime/cluster/state/cluster-facts.ts'
import type { Home, OnLoss } from '../../../../runtime/cluster/state/home.ts'
import type { Command } from '../../framework/define.ts'

export interface HomesInput {
  readonly glob: string | undefined
  readonly node: string | undefined
  readonly limit: number
}

export interface HomeLine {
  readonly path: string
  /** The hosting node; empty if unassigned. */
  readonly node: string
  /** 0 if unassigned. */
  readonly member: number
  readonly epoch: number
  readonly onLoss: Exclude<OnLoss, 'stop-mirrored'>
  /** `name@version`. */
  readonly definition: string
  /** False from the loss of its node until it runs in another. */
  readonly isSettled: boolean
  readonly isSingleton: boolean
  /** The node that had it last. */
  readonly lastNode: string
}

export interface HomeList {
  readonly homes: readonly HomeLine[]
  /** Matches before the limit is applied. */
  readonly total: number
}

export const homes: Command<HomesInput, HomeList> = defineCommand({
  name: 'homes',
  summary: 'List the named roots of the cluster with their node, epoch and node-loss policy.',
  details:
    'Every node has the full list. Unnamed roots have no home; their path identifies the node that spawned them.',
  risk: 'medium',
  role: 'view',
  parameters: {
    glob: optional(text('path pattern: * matches within a segment, ** matches any segments')),
    node: option(nodeName('only roots on this node')),
    limit: optionOr(
      count(`maximum number of rows; default ${listedDefault}`, { min: 1, max: listedMax }),
      listedDefault,
    ),
  },
  examples: ['homes', `homes 'bank/*'`, 'homes --node b'],
  view: async () => (await import('./homes.view.ts')).homes,
  run({ glob, node: named, limit }, { node }) {
    const { facts } = requireCluster(node, 'homes')
    const isWanted = glob === undefined ? () => true : actorGlob(glob)
    const wanted =
      named === undefined ? facts.homes() : facts.homesOf(requireMember(facts, named, 'homes --node').number)
    const lines: HomeLine[] = []
    let total = 0
    for (const home of wanted) {
      if (!isWanted(home.top)) continue
      total++
      if (lines.length < limit) lines.push(lineOf(facts, home))
    }
    return { homes: lines.toSorted((a, b) => (a.path < b.path ? -1 : 1)), total }
  },
})

function lineOf(facts: ClusterFacts, home: Home): HomeLine {
  const { top: rootPath, member, epoch, definition, isSettled, isSingleton, node } = home
  return {
    path: rootPath,
    node: facts.member(member)?.name ?? '',
    member,
    epoch,
    onLoss: actorOnLoss(home),
    definition,
    isSettled,
    isSingleton,
    lastNode: node,
  }
}
