// Runs read-only handlers, which do not hold the actor and may overlap any other handler.
import { traced } from '../cell/cell-flags.ts'
import { handlerFault } from './failure-kind.ts'
import { classifyAppFault } from './look-alikes.ts'
import { runHook } from '../cell/hook.ts'
import { drop, sendReply } from '../messaging/router.ts'
import { isThenable, whenSettled } from '../base/thenable.ts'
import { addActivity, capacityFault, readerFinished, removeActivity, workOf } from './activities.ts'
import { streamInterrupted } from './incoming-call.ts'
import { invoke } from './invoke.ts'
import { undoDeferral } from './replies.ts'
import { logFailure } from '../cell/diagnostics/log-failure.ts'
import type { Fault } from '../faults/fault.ts'
import type { Cell } from '../cell/cell.ts'
import type { Handler } from '../definitions/definition.ts'
import type { Envelope, Outcome } from '../protocol/envelope.ts'
import type { Activity } from './work.ts'

/** The message counts as handled once its handler starts. */
export function runReadOnly(cell: Cell, envelope: Envelope, handler: Handler): void {
  const { host, self } = cell
  const full = capacityFault(cell)
  if (self === undefined || full !== undefined) {
    drop(cell, envelope, 'mailbox-full', full)
    return
  }
  cell.handled++
  if ((cell.flags & traced) !== 0) host.traces.began(cell, envelope)
  workOf(cell).reading.add(envelope)
  const sinceMs =
    host.latencies === undefined || envelope.call?.window !== undefined ? undefined : host.clock.now()
  try {
    const reply = runHook(host, () => invoke({ cell, self, envelope, handler }))
    if (isThenable(reply)) awaitReader(cell, envelope, reply, sinceMs)
    else complete(cell, envelope, { reply }, sinceMs)
  } catch (error) {
    complete(cell, envelope, { error }, sinceMs)
  }
}

function awaitReader(
  cell: Cell,
  envelope: Envelope,
  result: PromiseLike<unknown>,
  sinceMs: number | undefined,
): void {
  const work = workOf(cell)
  // A stream may never end, so only a wait with a time limit includes it.
  const isAwaited = envelope.call?.window === undefined
  const abort = (fault: Fault): undefined => {
    work.reading.delete(envelope)
    if (sinceMs !== undefined) cell.host.latencies?.record(cell, sinceMs, true)
    envelope.origin?.refuse(fault)
  }
  const activity: Activity = {
    key: `reader:${cell.handled}`,
    awaitedAs: envelope.name,
    reader: isAwaited
      ? { envelope, progressMs: sinceMs ?? cell.host.clock.now(), fail: (error) => finish({ error }) }
      : undefined,
    abort,
    handOver: () => abort(streamInterrupted(cell)),
  }
  addActivity(cell, activity)
  if (isAwaited) {
    work.readers++
    cell.host.services?.hangs.watchHandler(cell as never)
  }
  const finish = (outcome: Outcome): void => {
    if (!removeActivity(cell, activity)) return
    complete(cell, envelope, outcome, sinceMs)
    if (isAwaited) readerFinished(cell)
  }
  whenSettled(
    result,
    (reply) => finish({ reply }),
    (error) => finish({ error }),
  )
}

/** A failure cannot have corrupted the state, so it is reported without a restart. */
function complete(cell: Cell, envelope: Envelope, outcome: Outcome, sinceMs: number | undefined): void {
  const { name, origin } = envelope
  const tookMs =
    sinceMs === undefined ? undefined : cell.host.latencies?.record(cell, sinceMs, 'error' in outcome)
  workOf(cell).reading.delete(envelope)
  cell.atomic?.readerEnded(name)
  if ('reply' in outcome) {
    if ((cell.flags & traced) !== 0) cell.host.traces.handled(cell, envelope, 'handled', outcome.reply)
    cell.host.operations.handled(cell, envelope, tookMs)
    if (origin !== undefined) sendReply(cell, envelope, origin, outcome.reply)
    return
  }
  classifyAppFault(outcome.error, cell.host, cell.path)
  const fault = handlerFault(outcome.error, name, cell.path)
  if ((cell.flags & traced) !== 0) cell.host.traces.handled(cell, envelope, fault.code)
  undoDeferral(cell, envelope)
  cell.extras.faults++
  cell.extras.lastRefusal = fault
  cell.host.operations.notHandled(envelope, () => fault)
  cell.extras.lastFailedSender = envelope.from?.path
  if (fault !== outcome.error || origin?.isAsk !== true)
    logFailure(cell.host, cell, fault, envelope.call?.metadata)
  if (cell.gate === undefined) origin?.refuse(fault)
  else cell.gate.hold((lost) => origin?.refuse(lost ?? fault))
}
