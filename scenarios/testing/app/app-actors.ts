// Moves and crashes the actors of the app under test, as opposed to those of the harness.
import { Fault } from '../../../runtime/faults/fault.ts'
import { shardOf } from '../../../runtime/cluster/placement/shard-of.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { perNodeMatcher } from '../../../node/cluster/roots/per-node.ts'
import type { Listed } from '../../../node/commands/built-in/actors/inspect/ls.ts'
import type { Node } from '../../../node/node.ts'

const listedActors = 1_000
/** Lets the actors handle messages between two moves. */
const restMs = 100

/** The harness gives its own actors these paths. */
export function isHarnessPath(path: string): boolean {
  return /^(chaos-|root-\d+-\d+$|ledger-\d+$|race-\d+$)|\/(chaos-[\w-]+|node)\$/.test(path)
}

export function appRoots(
  node: Node,
): { readonly path: string; readonly node: string; readonly epoch: number }[] {
  const isPerNode = perNodeMatcher(node.definitions)
  return [...(node.cluster?.facts.homes() ?? [])]
    .filter((home) => !isPerNode(home) && !isHarnessPath(home.top))
    .map(({ top, node: host, epoch }) => ({ path: top, node: host, epoch }))
}

/** The app's named roots, and one running entity of each shard that has any. */
async function appActors(node: Node): Promise<{ readonly path: string; readonly node: string }[]> {
  const { actors } = await node.apps.call<Listed>('ls', { limit: listedActors })
  const entities = actors
    .filter(({ path }) => !isHarnessPath(path) && node.entityManager.register.find(path) !== undefined)
    .map(({ path, node: host = node.name }) => [shardOf(path), { path, node: host }] as const)
  return [...appRoots(node), ...new Map(entities).values()]
}

/** Moves each root and shard on to the next node, again and again. An actor that cannot move is left alone. */
export async function tourApp(node: Node, nodes: readonly string[], ms: number): Promise<number> {
  const { clock } = node.runtime.host
  const untilMs = clock.now() + ms
  let moves = 0
  do {
    for (const { path, node: host } of await appActors(node)) {
      if (moves > 0 && clock.now() >= untilMs) break
      const to = nodes[(nodes.indexOf(host) + 1) % nodes.length]
      if (await succeeds(node.apps.call('move', { actor: path, to }))) moves++
    }
    await pause(clock, restMs)
  } while (clock.now() < untilMs)
  return moves
}

/** Has each root and sampled entity crash once, as a poison message would. */
export async function crashApp(node: Node): Promise<number> {
  let crashes = 0
  for (const { path } of await appActors(node))
    if (await succeeds(node.apps.call('kill', { actor: path }))) crashes++
  return crashes
}

async function succeeds(command: Promise<unknown>): Promise<boolean> {
  try {
    await command
    return true
  } catch (error) {
    if (!Fault.is(error)) throw error
    return false
  }
}
