// move: moves an actor and all below it to another thread or node.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { preflightProbe } from '../../admin/probes/preflight.ts'
import { askThread } from '../../framework/dispatch/gather.ts'
import { duration, flag, nodeName, optionOr, path } from '../../framework/parameters.ts'
import { moveToNode } from './move-to-node.ts'
import { unlessAborted } from '../../../../runtime/time/timeout.ts'
import { readStored } from '../../framework/dispatch/stored-entity.ts'
import { isUnknown } from '../../framework/dispatch/actor-home.ts'
import type { CommandNode } from '../../framework/context.ts'
import { notMoved } from './move-result.ts'
import { defineCommand } from '../../framework/define.ts'
import type { Moved } from './move-result.ts'
import type { Command } from '../../framework/define.ts'

export interface MoveInput {
  readonly actor: string
  /** A thread slot or a node name. */
  readonly to: string
  readonly timeout: number
  readonly dryRun: boolean
  readonly yes: boolean
}

export const move: Command<MoveInput, Moved> = defineCommand({
  name: 'move',
  summary: 'Move a running actor and its descendants to another thread or node.',
  details:
    'Refs, queued messages, timers and watches are preserved. --dry-run shows what would move, and exits with ' +
    'code 1 if the move is not possible. Thread 0 is the main thread. An interrupt aborts a move between nodes unless it has already committed.',
  risk: 'high',
  role: 'operate',
  parameters: {
    actor: path(
      'path of a root actor (one spawned by the node), or of an entity, which takes its shard along',
    ),
    to: nodeName('a thread number (see "threads") or a node name (see "nodes")'),
    timeout: optionOr(
      duration('how long to wait for running handlers; default 5s', { min: 1, max: 600_000 }),
      5_000,
    ),
    dryRun: flag('show the plan without moving anything'),
    yes: flag('skip the confirmation'),
  },
  examples: ['move clicks 2', 'move clicks berlin', 'move clicks berlin --dry-run'],
  // For node moves the cluster locates the root itself.
  subject: ({ actor, to }) => (isThread(to) ? actor : undefined),
  view: async () => (await import('./move.view.ts')).move,
  async run(input, { node, ...context }) {
    try {
      return isThread(input.to)
        ? await moveToThread(node, input, context.signal)
        : await moveToNode(node, input, context)
    } catch (error) {
      if (!isUnknown(error) || (await readStored(node, input.actor)) === undefined) throw error
      throw new Fault(
        'move-refused',
        `Cannot move "${input.actor}": it is a stored entity, which runs on the node that owns its shard`,
        {
          hint: 'Name a node to move it there with its shard. An entity can change its thread only while it is in memory.',
        },
      )
    }
  },
})

/** A numeric target always means a thread, even if a node has that name. */
function isThread(to: string): boolean {
  return /^\d{1,6}$/.test(to)
}

async function moveToThread(
  node: CommandNode,
  { actor, to, timeout, dryRun }: MoveInput,
  signal: AbortSignal,
): Promise<Moved> {
  const thread = Number(to)
  const plan = await planOf(node, { actor, thread }, signal)
  if (dryRun || plan.from === plan.to) return { ...plan, ...notMoved }
  if (plan.whyNot !== null) throw Fault.from(plan.whyNot)
  const { coordinator } = node
  // Narrows the type: `planOf` has already checked this.
  if (coordinator === undefined) throw noThreads(`move "${actor}"`)
  const { actors, pausedMs } = await unlessAborted(signal, coordinator.move(actor, thread, timeout))
  return { ...plan, ...notMoved, actors, hasMoved: true, pausedMs: Math.round(pausedMs * 1_000) / 1_000 }
}

type Plan = Omit<Moved, keyof typeof notMoved>

/**
 * Runs the preflight check before pausing the root.
 * @throws {Fault} `actor-unknown` `thread-unknown` `move-refused`
 */
async function planOf(
  node: CommandNode,
  { actor, thread }: { readonly actor: string; readonly thread: number },
  signal: AbortSignal,
): Promise<Plan> {
  const { coordinator } = node
  if (coordinator === undefined) throw noThreads(`move "${actor}"`)
  const { entry } = coordinator.threadMoves.plan(actor, thread)
  const location = { id: entry.thread, slot: coordinator.slotOf(entry.thread) }
  const { data } = await askThread(
    node,
    { location, question: preflightProbe, input: { path: actor } },
    signal,
  )
  const { flaw, ...weight } = data
  const ends = { from: location.slot, to: thread, fromNode: null, toNode: null, pauseMs: null, oneWay: null }
  return { path: actor, ...ends, ...weight, whyNot: flaw }
}

export function noThreads(attempt: string): Fault {
  return new Fault('thread-unknown', `Cannot ${attempt}: the node has no threads`, {
    hint: 'Start it with --threads 2.',
  })
}
