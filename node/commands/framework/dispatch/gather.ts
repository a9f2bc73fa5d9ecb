// Scatter-gather over all threads of a node, with a timeout.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { runRemote } from './command-client.ts'
import { expired, within } from '../../../../runtime/time/timeout.ts'
import type { CommandNode, ThreadContext, CommandContext } from '../context.ts'
import type { ThreadCoordinator } from '../../../hosting/thread-coordinator.ts'
import type { ThreadResult, ThreadLocation } from './location.ts'
import type { Command } from '../define.ts'

/** Default timeout; a blocked thread never responds. */
export const gatherMsMax = 2_000

/** A command or probe that can run in any thread. */
export interface ThreadQuery<I, D> {
  readonly name: string
  run(local: ThreadContext, input: I, context: { readonly signal: AbortSignal }): D | Promise<D>
}

export interface Gathered<D> {
  /** In the order of their slots, the main thread's first. */
  readonly parts: readonly ThreadResult<D>[]
  /** Slots of the threads that timed out or were lost. */
  readonly silent: readonly number[]
}

/** `R` is a command's result, or its stream. */
export interface CommandQuery<I, R> {
  readonly name: string
  run(local: ThreadContext, input: I, context: CommandContext): R
}

/** A command as a query that runs in the calling thread. */
export function queryOf<I, R>(command: Command<I>): CommandQuery<I, R> {
  // The declaration's `runsIn` decides whether its context type has `local` or `node`.
  const run = (local: ThreadContext, input: I, context: CommandContext): R =>
    command.run(input, { ...context, local, node: local } as never) as R
  return { name: command.name, run }
}

/** Of a node without threads. */
const onlyThread: ThreadLocation = { slot: 0, id: 0, isOnly: true }

/** The main thread and all workers that serve; the spare one has no actors. */
export function servingThreads({ workerPool }: ThreadCoordinator): ThreadLocation[] {
  if (workerPool.serving.length === 0) return [onlyThread]
  return [{ slot: 0, id: 0 }, ...workerPool.serving.map(({ slot, id }) => ({ slot, id }))]
}

/** Queries one thread. @throws {Fault} the query's faults, `thread-lost`, `command-cancelled` */
export async function askThread<I, D>(
  node: CommandNode,
  {
    location,
    question,
    input,
  }: { readonly location: ThreadLocation; readonly question: ThreadQuery<I, D>; readonly input: I },
  signal: AbortSignal,
): Promise<ThreadResult<D>> {
  const { coordinator } = node
  const data =
    location.id === 0 || coordinator === undefined
      ? await question.run(node, input, { signal })
      : // The remote thread runs the same query, so the result has type D.
        ((await runRemote({ coordinator, thread: location.id, name: question.name, input }, signal)) as D)
  return { ...location, data }
}

/**
 * Asks all threads at once.
 * @param ms how long they may take; default `gatherMsMax`
 * @throws {Fault} the first one's fault where a thread refuses; `command-cancelled`
 */
export async function gather<I, D>(
  node: CommandNode,
  question: ThreadQuery<I, D>,
  {
    input,
    signal,
    ms = gatherMsMax,
  }: { readonly input: I; readonly signal: AbortSignal; readonly ms?: number },
): Promise<Gathered<D>> {
  const { coordinator } = node
  const { clock } = node.runtime.host
  const locations = coordinator === undefined ? [{ slot: 0, id: 0 }] : servingThreads(coordinator)
  const answers = await Promise.all(
    locations.map(async (location) => {
      try {
        return await within(clock, { ms, signal }, askThread(node, { location, question, input }, signal))
      } catch (error) {
        if (Fault.is(error) && error.code === 'thread-lost') return expired
        throw error
      }
    }),
  )
  return {
    parts: answers.filter((answer) => answer !== expired),
    silent: locations.filter((_, index) => answers[index] === expired).map(({ slot }) => slot),
  }
}
