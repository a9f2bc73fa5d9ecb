// The node-to-node case of `move`.
import { requireCluster } from '../../framework/require-cluster.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { requireMember } from '../../framework/require-member.ts'
import { moveEntity } from './move-entity.ts'
import { notMoved } from './move-result.ts'
import { unlessAborted } from '../../../../runtime/time/timeout.ts'
import type { Moved } from './move-result.ts'
import type { CommandNode, CommandContext } from '../../framework/context.ts'

interface NodeMoveInput {
  readonly actor: string
  /** The name of a node. */
  readonly to: string
  readonly timeout: number
  readonly dryRun: boolean
}

/**
 * Runs the preflight check before pausing the root.
 * @throws {Fault} `cluster-missing` `node-unknown`, and those of `Moves`
 */
export async function moveToNode(
  node: CommandNode,
  { actor, to: name, timeout, dryRun }: NodeMoveInput,
  { signal, progress }: CommandContext,
): Promise<Moved> {
  const cluster = requireCluster(node, `move ${actor} ${name}`)
  const { facts, moves } = cluster
  const member = requireMember(facts, name, 'move')
  const shard = cluster.isEntity(actor) && !cluster.knows(actor) ? facts.shardOf(actor) : undefined
  if (shard !== undefined)
    return await moveEntity(
      node,
      cluster,
      { path: actor, shard, target: member, timeoutMs: timeout, isDryRun: dryRun },
      signal,
    )
  const target = { node: member.name, deadlineMs: timeout }
  const byApp = (isDryRun: boolean): Promise<boolean> =>
    unlessAborted(signal, node.apps.moveOwn({ path: actor, node: member.name, isDryRun }))
  const isPlacedByApp = await byApp(true)
  const { from: fromNode, to: toNode, ...plan } = await unlessAborted(signal, moves.plan(actor, target))
  const all = { ...plan, from: null, to: null, fromNode, toNode }
  if (dryRun || fromNode === toNode) return { ...all, ...notMoved }
  if (plan.whyNot !== null) throw Fault.from(plan.whyNot)
  if (isPlacedByApp) return { ...all, ...notMoved, hasMoved: await byApp(false) }
  // Wait for the outcome even after cancellation: the move either aborts or has already committed.
  const { from: _, to: __, pausedMs, ...moved } = await moves.move(actor, target, { signal, progress })
  const roundedMs = Math.round(pausedMs * 1_000) / 1_000
  return { ...all, ...moved, pausedMs: roundedMs, hasMoved: true, wasLate: signal.aborted }
}
