// cluster shrink: removes nodes for good, also below the floor of three voters and two disks.
//
// Each call repeats the steps until one has to wait: drain, copy, lower the floor, move the votes, retire.
import { defineCommand } from '../../framework/define.ts'
import { text } from '../../framework/parameters.ts'
import { requireCluster } from '../../framework/require-cluster.ts'
import { requireMember } from '../../framework/require-member.ts'
import { isOpen, keepsJournal } from '../../../../runtime/cluster/state/member.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { awaitCopies, orderDrain, runDrain } from './drain.ts'
import {
  hasFloor,
  floorVoters,
  setRedundancy,
} from '../../../../runtime/cluster/state/replicas/redundancy.ts'
import { voterIdOf } from '../../../cluster/consensus/voter-id.ts'
import { unitAt, wantedCopiesOf } from '../../../cluster/mirrors/ownership.ts'
import { acceptLossCommands } from '../../../hosting/thread-rpc/unavailable.ts'
import { durablePerNodeRoots, perNodeMatcher } from '../../../cluster/roots/per-node.ts'
import { missingHolders, shardIn } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { lastMemberOf } from '../../../../runtime/cluster/state/kept-drain.ts'
import { fateOf } from '../../../../runtime/cluster/state/replicas/retirement.ts'
import { nextCopyOf } from '../../../../runtime/cluster/state/replicas/stopped-roots.ts'
import type { Command } from '../../framework/define.ts'
import type { MainContext } from '../../framework/context.ts'
import type { ClusterFacts } from '../../../../runtime/cluster/state/cluster-facts.ts'
import type { Departure } from '../../../../runtime/cluster/state/replicas/retirement.ts'

const listedRootsMax = 5
/** How long one call waits for the copies and the votes. */
const shrinkWaitMs = 20_000

export interface ShrinkInput {
  readonly nodes: string
}

export interface ShrinkResult {
  readonly remaining: readonly string[]
  /** What keeps the named nodes from stopping for good; null once nothing does. */
  readonly waitingFor: string | null
  /** Whether the nodes can never rejoin. Otherwise a restart makes them members again. */
  readonly isRetired: boolean
  /** The durable per-node roots that end with the nodes. */
  readonly endingRoots: readonly string[]
  /** Those of them that have no copy on a remaining node. */
  readonly uncopiedRoots: readonly string[]
  /** Whether too few nodes remain for three voters and two disks. */
  readonly endsFloor: boolean
}

export const clusterShrink: Command<ShrinkInput, ShrinkResult> = defineCommand({
  name: 'cluster shrink',
  summary: 'Remove nodes for good, also if fewer than three remain.',
  details:
    'Drains the nodes, waits until the others have their records, and removes their votes and their copies. Their per-node actors end with them, and their machines cannot rejoin. Repeat it until it says that they can stop; until then the exit code is 1. ' +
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
    // A node that is away is still known by its journal. On PostgreSQL it has none.
    const isKnown = (name: string): boolean =>
      facts.journalOf(name) !== undefined ||
      [...facts.keptDrains()].some(({ node }) => node === name) ||
      lastMemberOf(facts, name) !== undefined
    for (const name of nodes) if (!isKnown(name)) requireMember(facts, name, 'cluster shrink')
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
    const shrink = { nodes, endsFloor: remaining.length < floorVoters }
    // All are marked first, so that none gets the actors of another.
    for (const node of nodes) await orderDrain(cluster, node, 'undo')
    const stored = departureOf(cluster.facts, nodes, context).ownRoots
    const waitingFor = await advance(shrink, context)
    // On PostgreSQL, a node gets new keys at each start, and the database has all records and decides alone.
    const usesStore = context.node.runtime.host.durability?.journal.isShared === true
    const declared = usesStore ? [] : durablePerNodeRoots(context.node.definitions, nodes)
    const endingRoots = [...new Set([...stored, ...declared])].toSorted()
    return {
      remaining,
      waitingFor,
      isRetired: waitingFor === null && !usesStore,
      endingRoots,
      uncopiedRoots: endingRoots.filter((key) =>
        cluster.facts.replicas(key).inSync.every((node) => nodes.includes(node)),
      ),
      endsFloor: shrink.endsFloor && !usesStore,
    }
  },
})

interface Shrink {
  readonly nodes: readonly string[]
  readonly endsFloor: boolean
}

/** @returns what the shrink still waits for, or null */
async function advance({ nodes, endsFloor }: Shrink, context: MainContext): Promise<string | null> {
  const cluster = requireCluster(context.node, 'cluster shrink')
  for (const node of nodes) {
    if (cluster.facts.memberByName(node) === undefined) continue
    const { roots } = await runDrain(
      { node, undo: false, noMove: false, dryRun: false, untilRestart: false },
      context,
    )
    if (roots > 0) return `${roots} roots on ${node}, which "drain ${node}" lists`
  }
  const { clock } = context.node.runtime.host
  const untilMs = clock.now() + shrinkWaitMs
  const waitFor = async (isSo: () => boolean): Promise<boolean> => {
    await awaitCopies(clock, context.signal, untilMs - clock.now(), isSo)
    return isSo()
  }
  const uncopied = (): string[] => uncopiedUnits(cluster.facts, departureOf(cluster.facts, nodes, context))
  if (!(await waitFor(() => uncopied().length === 0))) return describeUncopied(cluster.facts, uncopied())
  const { council, proposals } = cluster.councilClient
  if (hasFloor(cluster.facts) && endsFloor) await proposals.order(setRedundancy('mirrors'))
  const seats = nodes.flatMap((node) => {
    const member = lastMemberOf(cluster.facts, node)
    return member === undefined ? [] : [voterIdOf(member.peer)]
  })
  if (!(await waitFor(() => !seats.some((seat) => council.voters.includes(seat))))) return 'the votes to move'
  // Under the floor, a draining node may have been a mirror until now.
  const isMirrorLeft = (): boolean =>
    [...cluster.facts.members()].some(
      (one) =>
        isOpen(one) && one.mirrors.some((mirror) => nodes.includes(cluster.facts.member(mirror)?.name ?? '')),
    )
  if (!(await waitFor(() => !isMirrorLeft()))) return 'the mirrors to move'
  const { ownRoots } = departureOf(cluster.facts, nodes, context)
  const result = await proposals.propose({ type: 'retire', nodes, ownRoots, isFinal: true })
  if (result.type === 'refused') return `a node that has joined meanwhile (${result.why})`
  return result.type === 'counted' && result.count > 0 ? describeUncopied(cluster.facts, uncopied()) : null
}

function departureOf(facts: ClusterFacts, nodes: readonly string[], context: MainContext): Departure {
  const isPerNode = perNodeMatcher(context.node.definitions)
  const keys = Iterator.from(facts.replicaSets()).map(([key]) => key)
  return {
    nodes,
    ownRoots: keys
      .filter((top) => nodes.some((node) => top.endsWith(node) && isPerNode({ top, node })))
      .toArray(),
    nameOf: (member) => facts.member(member)?.name,
    home: (key) => facts.home(key),
    shards: facts.shards(),
  }
}

/** The roots and shards that still depend on the nodes that leave, or lack a copy on those that remain. */
function uncopiedUnits(facts: ClusterFacts, departure: Departure): string[] {
  const { nodes: leaving } = departure
  const nameOf = (member: number): string => facts.member(member)?.name ?? ''
  const uncopied = [...facts.replicaSets()].filter(([key, set]) => {
    const fate = fateOf(departure, key, set)
    if (fate === 'needs-them') return true
    if (fate !== 'unaffected' && nextCopyOf(facts, key) !== undefined) return true
    const unit = unitAt(facts, key)
    if (unit?.isMirrored !== true || (unit.member === 0 && shardIn(key) === undefined)) return false
    // Such a root belongs to its node, or the drain would have reported it.
    if (leaving.includes(nameOf(unit.member))) return shardIn(key) !== undefined
    const wanted = [unit.member, ...wantedCopiesOf(facts, unit)].map(nameOf)
    return wanted.some((node) => !leaving.includes(node) && !set.inSync.includes(node))
  })
  return uncopied.map(([key]) => key)
}

function describeUncopied(facts: ClusterFacts, keys: readonly string[]): string {
  const roots = keys.filter((key) => shardIn(key) === undefined)
  const more = roots.length > listedRootsMax ? ', …' : ''
  const named = roots.length === 0 ? '' : ` (${roots.slice(0, listedRootsMax).join(', ')}${more})`
  const copies = `the copies of ${keys.length} roots and shards${named}`
  const holders = [...new Set(keys.flatMap((key) => missingHolders(facts, facts.replicas(key))))]
  if (holders.length === 0) return copies
  return `${copies}. Some are only on ${holders.join(', ')}: start those nodes or restore their journals, and only then run ${acceptLossCommands(holders)}`
}
