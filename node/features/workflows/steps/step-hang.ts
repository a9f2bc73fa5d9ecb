// Has an attempt of a step listed if it hangs, and lets an operator end it.
import { outOfContext } from '../../../../runtime/cell/context.ts'
import { localRef } from '../../../../runtime/messaging/ref.ts'
import { hangMonitorOf } from '../../../hosting/entities/hang-monitor.ts'
import { stepEnded } from '../faults.ts'
import type { WorkflowSelf } from '../history/history.ts'
import type { StepRequest } from './step-request.ts'

interface RunningAttempt {
  readonly request: StepRequest
  readonly number: number
  readonly stopped: AbortSignal
}

/**
 * Calls `run`. An attempt that was stopped and goes on stays listed if it keeps a slot in a queue. A step with a
 * timeout ends by itself, and an ask or a child waits for other code, so those are not watched.
 */
export function watchingForHang(
  self: WorkflowSelf,
  { request, number, stopped }: RunningAttempt,
  run: (stopped: AbortSignal) => Promise<unknown>,
): Promise<unknown> {
  const { key, name, options, target, isChild = false } = request
  if (options.timeoutMs !== undefined || target !== undefined || isChild || stopped.aborted)
    return run(stopped)
  const { ref, path, state } = self
  const { promise, resolve, reject } = Promise.withResolvers()
  const end = (): void => {
    const fault = stepEnded(name)
    unwatch()
    if (stopped.aborted) return reject(fault)
    // The run records the failure, and then aborts the attempt's signal.
    stopped.addEventListener('abort', () => reject(fault))
    outOfContext(() => ref.tell('attemptEnded', { key, context: number, fault }))
  }
  const queue = (state.steps.get(key)?.ticket ?? state.ticket)?.queue
  const unwatch = hangMonitorOf(localRef(ref).host).watchStep({ path, name, queue, end })
  if (queue === undefined) stopped.addEventListener('abort', unwatch)
  void run(stopped).then(resolve, reject).then(unwatch)
  return promise
}
