// The case of `move` in which an entity goes to another node. Its whole shard goes along, and is pinned there.
import { mayPin, typesIn } from '../../../../runtime/cluster/placement/shard-hosts.ts'
import { groupOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { isOpen } from '../../../../runtime/cluster/state/member.ts'
import { writerOf } from '../../../../runtime/cluster/state/replicas/replica-set.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { pause } from '../../../../runtime/time/pause.ts'
import { notMoved } from './move-result.ts'
import type { Shard } from '../../../../runtime/cluster/state/cluster-facts.ts'
import type { Member } from '../../../../runtime/cluster/state/member.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { Moved } from './move-result.ts'

const pollMs = 20

export interface EntityMove {
  readonly path: string
  readonly shard: Shard
  readonly target: Member
  readonly timeoutMs: number
  readonly isDryRun: boolean
}

/** @throws {Fault} `move-refused` `move-busy` `member-unknown` */
export async function moveEntity(
  node: CommandNode,
  cluster: Cluster,
  move: EntityMove,
  signal: AbortSignal,
): Promise<Moved> {
  const { facts } = cluster
  const { path, shard, target } = move
  const obstacle = obstacleTo(move, node, cluster)
  const plan: Moved = {
    ...notMoved,
    path,
    from: null,
    to: null,
    fromNode: facts.member(writerOf(shard))?.name ?? '',
    toNode: target.name,
    actors: 1,
    messages: 0,
    bytes: 0,
    pauseMs: null,
    oneWay: null,
    whyNot: obstacle?.toJSON() ?? null,
    shard: { number: shard.shard, types: typesIn(facts.shardGroups, groupOf(shard.shard)).toSorted() },
  }
  if (move.isDryRun) return plan
  if (obstacle !== undefined) throw obstacle

  const { clock } = node.runtime.host
  const untilMs = clock.now() + move.timeoutMs
  using arrival = watchArrival(cluster, move)
  for (; clock.now() < untilMs && !signal.aborted; await pause(clock, pollMs)) {
    const { owner, target: heading = owner, from, epoch, pin } = cluster.facts.shardOf(path) ?? shard
    const isPinned = pin === 'operator' && heading === target.number
    if (isPinned ? owner === target.number && from === 0 : arrival.hasHappened)
      return { ...plan, hasMoved: plan.fromNode !== plan.toNode }
    if (!isPinned) await pinShard(cluster, move, epoch)
  }
  throw new Fault(
    'move-busy',
    `"${path}" has not reached "${target.name}" yet: its shard is busy or still being copied`,
    {
      hint: 'The move continues. Run the command again to wait for it, or move the entity back.',
      outcome: 'unknown',
    },
  )
}

/** Another move may take the shard on at once. If each missed its arrival, the two would pass it back and forth. */
function watchArrival(
  cluster: Cluster,
  { path, shard, target }: EntityMove,
): Disposable & { hasHappened: boolean } {
  let writer = writerOf(shard)
  const look = (): void => {
    const now = cluster.facts.shardOf(path) ?? shard
    if (writerOf(now) === writer) return
    writer = writerOf(now)
    arrival.hasHappened ||= writer === target.number && now.pin === 'operator'
  }
  const arrival = { hasHappened: false, [Symbol.dispose]: cluster.councilClient.directory.watch(look, look) }
  return arrival
}

async function pinShard(cluster: Cluster, { path, shard, target }: EntityMove, epoch: number): Promise<void> {
  const shards = [{ shard: shard.shard, epoch }]
  try {
    await cluster.councilClient.proposals.order({ type: 'pin', shards, to: target.number, pin: 'operator' })
  } catch (error) {
    if (!Fault.is(error) || error.code !== 'member-unknown') throw error
    throw new Fault(
      'member-unknown',
      `Cannot move "${path}" to "${target.name}": that node has left or was lost`,
      {
        hint: 'Move the entity again once the node is back, or choose another node.',
      },
    )
  }
}

function obstacleTo(
  { path, shard, target }: EntityMove,
  node: CommandNode,
  { facts }: Cluster,
): Fault | undefined {
  const refused = (why: string, hint: string): Fault =>
    new Fault('move-refused', `Cannot move "${path}" to "${target.name}": ${why}`, { hint })
  const definition = node.entityManager.register.find(path)?.definition
  if (definition?.isDurable === false && definition.spec.state !== undefined)
    return refused(
      'it is an entity that stores nothing, so it would lose its state',
      'Make it durable, or drain its node.',
    )
  if (!isOpen(target))
    return refused('only a trusted node that is up can own a shard', 'Choose another node.')
  if (mayPin(facts, shard, target)) return undefined
  return refused(
    "that node does not run the shard's entity types in the same versions",
    'Choose another node. "cluster upgrade" and "cluster rollback" change versions.',
  )
}
