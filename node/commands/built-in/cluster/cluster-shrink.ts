// cluster shrink: takes a cluster below its floor of three voters and two disks.
import { defineCommand } from '../../framework/define.ts'
import { text } from '../../framework/parameters.ts'
import { requireCluster } from '../../framework/require-cluster.ts'
import { requireMember } from '../../framework/require-member.ts'
import { isOpen, keepsJournal } from '../../../../runtime/cluster/state/member.ts'
import { Fault } from '../../../../runtime/faults/fault-class.ts'
import { awaitedNodes } from '../../../../runtime/cluster/state/held-placement.ts'
import { runDrain } from './drain.ts'
import { pollUntil } from '../../../cluster/shutdown/poll.ts'
import { hasFloor, floorVoters, setRedundancy } from '../../../../runtime/cluster/state/redundancy.ts'
import { voterIdOf } from '../../../cluster/consensus/voter-id.ts'
import { unitAt, wantedCopiesOf } from '../../../cluster/mirrors/ownership.ts'
import { shardIn } from '../../../../runtime/cluster/state/replica-set.ts'
import type { Command } from '../../framework/define.ts'
import type { ClusterFacts } from '../../../../runtime/cluster/state/cluster-facts.ts'

/** How long one call waits for the copies and the votes. */
const shrinkWaitMs = 20_000

export interface ShrinkInput {
  readonly nodes: string
}

export interface ShrinkResult {
  readonly remaining: readonly string[]
  /** What keeps the named nodes from stopping for good; null once nothing does. */
  readonly waitingFor: string | null
}

export const clusterShrink: Command<ShrinkInput, ShrinkResult> = defineCommand({
  name: 'cluster shrink',
  summary: 'Remove nodes for good, also if fewer than three remain.',
  details:
    'Drains the nodes, waits until the others have their records, and removes their votes. Repeat it until it says that they can stop; until then the exit code is 1. ' +
    'A cluster of one or two nodes has one voter, and accepts writes on one disk if it has no second.',
  risk: 'high',
  role: 'admin',
  parameters: { nodes: text('the nodes that leave, separated by commas') },
  examples: ['cluster shrink c', 'cluster shrink b,c'],
  view: async () => (await import('./cluster-shrink.view.ts')).clusterShrink,
  async run(input, context) {
    const nodes = input.nodes.split(',').map((name) => name.trim())
    const cluster = requireCluster(context.node, 'cluster shrink')
    const { facts } = cluster
    // A node that is away is still known by its journal.
    const present = nodes
      .filter((name) => facts.memberByName(name) !== undefined || facts.journalOf(name) === undefined)
      .map((name) => requireMember(facts, name, 'cluster shrink'))
    const remaining = [...facts.members()]
      .filter((one) => isOpen(one) && keepsJournal(one) && !nodes.includes(one.name))
      .map(({ name }) => name)
    if (remaining.length === 0)
      throw new Fault(
        'argument-invalid',
        'Cannot shrink the cluster: no node that is up with a journal would remain',
        {
          hint: 'Name fewer nodes. "nodes" lists them all.',
        },
      )
    // All are marked first, so that none gets the actors of another.
    for (const { number } of present) await cluster.drain(number)
    for (const node of nodes) {
      if (
        facts.memberByName(node) === undefined &&
        !awaitedNodes(facts.heldPlacement, facts.members()).includes(node)
      )
        continue
      const { roots } = await runDrain({ node, undo: false, noMove: false, dryRun: false }, context)
      if (roots > 0)
        return { remaining, waitingFor: `${roots} roots on ${node}, which "drain ${node}" lists` }
    }
    const { clock } = context.node.runtime.host
    const untilMs = clock.now() + shrinkWaitMs
    const waitFor = async (isSo: () => boolean): Promise<boolean> => {
      await pollUntil(clock, () => isSo() || context.signal.aborted, untilMs - clock.now())
      return isSo()
    }
    if (!(await waitFor(() => uncopiedUnits(cluster.facts, nodes) === 0)))
      return {
        remaining,
        waitingFor: `the copies of ${uncopiedUnits(cluster.facts, nodes)} roots and shards`,
      }
    const { council, proposals } = cluster.councilClient
    if (hasFloor(cluster.facts) && remaining.length < floorVoters)
      await proposals.order(setRedundancy('mirrors'))
    const haveVotesMoved = await waitFor(() =>
      present.every(({ peer }) => !council.voters.includes(voterIdOf(peer))),
    )
    return { remaining, waitingFor: haveVotesMoved ? null : 'the votes to move' }
  },
})

/** The running roots and the shards that still depend on the nodes that leave. */
function uncopiedUnits(facts: ClusterFacts, leaving: readonly string[]): number {
  const nameOf = (member: number): string => facts.member(member)?.name ?? ''
  return [...facts.replicaSets()].filter(([key, { inSync }]) => {
    const unit = unitAt(facts, key)
    if (unit?.isMirrored !== true) return false
    // Such a root belongs to its node, or the drain would have reported it.
    if (leaving.includes(nameOf(unit.member))) return shardIn(key) !== undefined
    const wanted = [unit.member, ...wantedCopiesOf(facts, unit)].map(nameOf)
    return wanted.some((node) => !leaving.includes(node) && !inSync.includes(node))
  }).length
}
