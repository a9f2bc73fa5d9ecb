// Waits for the end of a workflow run, through restarts and failover.
import { isOutage } from '../../../runtime/protocol/outage.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { localRef } from '../../../runtime/messaging/ref.ts'
import type { AskOptions, Ref } from '../../../runtime/definitions/actor.ts'
import type { WorkflowStatus } from './types.ts'

/** How long `workflowResult` waits. */
export const workflowResultMsDefault = 60_000
/** A move or failover can lose a waiting ask, so it is repeated at this interval. */
const askMs = 5_000
const retryMs = 100

/**
 * Waits for a run to end, through restarts and failover.
 * @param options `timeoutMs` defaults to one minute and may be Infinity
 * @throws {Fault} the run's fault · `workflow-pending` it did not end in time, and continues · `workflow-unknown` · `ask-cancelled`
 */
export async function workflowResult<
  P extends { ended(): WorkflowStatus } & Record<keyof P, (...payload: never[]) => unknown>,
>(
  run: Ref<P>,
  { timeoutMs = workflowResultMsDefault, signal }: Pick<AskOptions, 'timeoutMs' | 'signal'> = {},
): Promise<ReturnType<P['ended']> extends WorkflowStatus<infer R> ? R : never> {
  const { result, fault } = await finalStatus(run, timeoutMs, signal)
  if (fault !== undefined) throw Fault.from(fault)
  return result as never
}

/** @param givesUp asked after each poll; true ends the wait with the current status */
export async function finalStatus(
  run: Ref,
  timeoutMs: number,
  signal: AskOptions['signal'],
  givesUp?: () => Promise<boolean>,
): Promise<WorkflowStatus> {
  const { clock } = localRef(run).host
  const deadlineMs = clock.now() + timeoutMs
  let cause: Fault | undefined
  for (let leftMs = timeoutMs; leftMs > 0; leftMs = deadlineMs - clock.now()) {
    try {
      const current = (await run.ask('ended', 'poll', {
        timeoutMs: Math.min(askMs, Math.ceil(leftMs)),
        signal,
      })) as WorkflowStatus
      if (['completed', 'failed', 'cancelled'].includes(current.status) || (await givesUp?.()) === true)
        return current
      continue
    } catch (error) {
      if (signal?.aborted === true || !isOutage(error)) throw error
      cause = error
    }
    await new Promise<void>(
      (resolve) => void clock.alarm(Math.min(deadlineMs, clock.now() + retryMs), resolve),
    )
  }
  throw new Fault('workflow-pending', `Workflow "${run.path}" did not end within ${timeoutMs} ms`, {
    hint: 'Ask the run for its status, or wait again.',
    outcome: 'unknown',
    cause,
  })
}
