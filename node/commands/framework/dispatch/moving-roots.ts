// Completes a list of actors with the roots that a move has hidden from it.
//
// The threads answer at different times, so a root can leave one before it answers and reach another afterwards. The
// node that the root has left names it with its answer, and the node that runs the command then asks the root's home.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { expired, within } from '../../../../runtime/time/timeout.ts'
import { homeMsMax } from './actor-home.ts'
import { executeOnNode } from './execute-on-node.ts'
import type { CommandRun, Incomplete } from './execute-on-node.ts'
import type { FanOut, Listing } from './fan-out.ts'
import type { Located } from './location.ts'

/** Roots that are looked up for one node's answer. An untrusted node can name any number. */
const lookupsPerNode = 4_096

interface NodeAnswer {
  readonly recentMoves?: unknown
}

/** The result of `executeOnNode`. For a list of all actors, it also names the roots that the list may lack. */
export async function answerOfNode<I, D>(run: CommandRun<I, D>): Promise<D> {
  const { node, command, input, context } = run
  const data = await executeOnNode(node, command, input, context)
  if (listingOf(run) === undefined || command.where?.(input).in !== 'all') return data
  const recentMoves = node.coordinator?.directory.recentMoves.paths().slice(0, lookupsPerNode) ?? []
  return recentMoves.length === 0 ? data : { ...data, recentMoves }
}

/** @param answers those of `answerOfNode`, by node name, from which `merged` was made */
export async function withMovingRoots<I, D>(
  run: CommandRun<I, D>,
  merged: D,
  answers: ReadonlyMap<string, D>,
): Promise<D> {
  const listing = listingOf(run)
  if (listing === undefined) return merged
  const { recentMoves: _, ...rest } = merged as NodeAnswer
  let result = rest as D
  const listed = listing.pathsIfComplete(result)
  if (listed === undefined) return result
  const missing = [...new Set([...answers.values()].flatMap(recentMovesOf)).difference(new Set(listed))]
  const subtrees = await Promise.all(missing.map((path) => subtreeAt(run, path)))
  for (const subtree of subtrees) {
    if (subtree === undefined || subtree === expired) continue
    // The root may have gone to a node that was not asked.
    if (answers.has((subtree as Located).node ?? run.node.name))
      result = listing.add(result, subtree, run.input)
  }
  const movingRoots = missing.filter((__, index) => subtrees[index] === expired)
  return movingRoots.length === 0 ? result : { ...result, ...({ movingRoots } satisfies Incomplete) }
}

function listingOf<I, D>({ command }: CommandRun<I, D>): Listing<I, D> | undefined {
  return (command.across as FanOut<I, D> | undefined)?.listing
}

function recentMovesOf(answer: unknown): string[] {
  const { recentMoves } = Object(answer) as NodeAnswer
  if (!Array.isArray(recentMoves)) return []
  return recentMoves.slice(0, lookupsPerNode).filter((path) => typeof path === 'string')
}

/** @returns undefined if the root has ended, or was lost with its thread or node */
async function subtreeAt<I, D>(
  { node, command, input, context }: CommandRun<I, D>,
  path: string,
): Promise<D | undefined | typeof expired> {
  const over = new AbortController()
  const signal = AbortSignal.any([context.signal, over.signal])
  try {
    const asked = Promise.try(() =>
      executeOnNode(node, command, { ...input, path, node: undefined }, { ...context, signal }),
    )
    asked.catch(() => undefined)
    return await within(node.runtime.host.clock, { ms: homeMsMax }, asked)
  } catch (error) {
    if (context.signal.aborted || !Fault.is(error)) throw error
    return undefined
  } finally {
    over.abort()
  }
}
