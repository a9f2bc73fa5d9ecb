// Ends a command's wait for a worker whose event loop is blocked, and names the actor that blocks it.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { expired, within } from '../../../../runtime/time/timeout.ts'
import type { Culprit, Thread } from '../../../../runtime/contracts/threads.ts'
import type { CommandNode } from '../context.ts'
import type { ThreadLocation } from './location.ts'

/** Below the default stall limit, after which the thread is replaced. */
const blockedAfterMs = 500

/** Waits for as long as the thread makes progress. @throws {Fault} `thread-silent` */
export async function unlessBlocked<T>(
  node: CommandNode,
  { id, slot }: ThreadLocation,
  answer: Promise<T>,
): Promise<T> {
  const worker = node.coordinator?.workerPool.member(id)
  if (worker?.isReady !== true) return await answer
  for (;;) {
    const before = worker.thread.usage()
    const result = await within(node.runtime.host.clock, { ms: blockedAfterMs }, answer)
    if (result !== expired) return result
    const { turns, idleMs } = worker.thread.usage()
    if (turns !== before.turns || idleMs > before.idleMs) continue
    const diagnosis = async (): Promise<never> => {
      throw blockedFault(slot, await blockerOf(worker.thread))
    }
    return await Promise.race([answer, diagnosis()])
  }
}

export async function blockerOf(thread: Thread): Promise<Culprit | undefined> {
  const found = await thread.runningActor?.()
  return typeof found === 'string' ? { actor: found } : found
}

export function blockedText(
  slot: number | null,
  culprit: Pick<Culprit, 'actor' | 'line'> | undefined,
): string {
  if (culprit === undefined) return `thread ${slot} is blocked outside any handler, or in a native call`
  return `thread ${slot} is blocked by "${culprit.actor}"${culprit.line === undefined ? '' : ` at ${culprit.line}`}`
}

function blockedFault(slot: number, culprit: Culprit | undefined): Fault {
  return new Fault('thread-silent', `The actor cannot respond: ${blockedText(slot, culprit)}`, {
    hint: 'Make the blocking code yield with "await", or give its actor a dedicated thread. A thread that exceeds its stall limit is replaced.',
    details: { thread: slot, ...(culprit && { actor: culprit.actor }) },
  })
}
