// Decides what follows a failed attempt of a step: a retry, a pause of the run, or the step's failure.
import { isBug } from '../../../../runtime/faults/app-faults.ts'
import { reportsBug } from '../../../../runtime/handlers/failure-kind.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { setSource, sourceOf } from '../../../../runtime/faults/fault-source.ts'
import { isClusterOutage, isOutage } from '../../../../runtime/protocol/outage.ts'
import { retryDelayMs } from '../../patterns/retry.ts'
import { childRepeated, receiverBroken, stepUnrecorded, workflowBroken, brokenUndoHint } from '../faults.ts'
import { isShown, setShown } from '../../../../runtime/faults/text-mark.ts'
import type { FaultCode } from '../../../../runtime/faults/fault.ts'
import type { StepRecord } from '../history/history.ts'
import type { StepRequest } from './step-request.ts'

/** What an attempt has shown about its effect. */
export interface AttemptEvidence {
  readonly request: StepRequest
  readonly controller: AbortController
  /** Its function has read the idempotency key. */
  isKeyed?: boolean
  /** One of its asks has succeeded, so a later Fault does not refuse the whole step. */
  hasEffect?: boolean
  /** The step's `isRefusal` has accepted its error, which is therefore no bug, whatever its class. */
  hasDeclaredRefusal?: boolean
}

interface RunFacts {
  readonly path: string
  readonly nowMs: number
  readonly codeId: string
  readonly isAborted: boolean
  /** The run may have begun when two calls could share a child. */
  readonly mayRepeatChild: boolean
}

/** These faults of an ask say that it has taken effect. */
const effectCodes: ReadonlySet<string> = new Set(['reply-lost', 'key-reused'])
const outageRetry = { attemptsMax: Infinity, delayMsMax: 15_000 }

/** The fault for what a step's function has thrown. */
export function thrownBy(attempt: AttemptEvidence, error: unknown): Fault {
  attempt.hasDeclaredRefusal = isDeclaredRefusal(attempt.request, error)
  const failure = stepFault(error, attempt.request.name)
  return isRefusal(attempt, error) ? failure : inDoubt(failure)
}

export function afterFailure(
  attempt: AttemptEvidence,
  step: StepRecord,
  fault: Fault,
  run: RunFacts,
): StepRecord {
  const { request, isKeyed } = attempt
  if (effectCodes.has(fault.code) && !reportsBug(fault))
    return unrecorded(fault.details?.['isClaim'] === true ? { ...step, skipsClaims: true } : step, fault)
  // An outage says nothing about the attempts before it.
  const isInDoubt = step.attempts > 1 && isOutage(fault)
  const failed = {
    ...step,
    status: 'failed',
    fault: { ...fault.toJSON(), ...(isInDoubt && { outcome: 'unknown' as const }) },
  } as const
  if (step.kind !== 'compensation' && run.isAborted) return failed
  // The code was right when the run began, so its earlier steps must not be undone.
  if (run.mayRepeatChild && isRepeatedChild(fault, request, run.path)) {
    const paused = childRepeated(run.path, fault).toJSON()
    return { ...step, status: 'waiting', fault: paused, blocked: { codeId: run.codeId } }
  }
  const { attempts, attemptsBefore = 0, outages = 0 } = step
  // Without a key, each repetition of an unanswered ask could take effect again.
  if (request.isChild !== true && isClusterOutage(fault) && (isKeyed === true || fault.outcome === 'known')) {
    const dueMs = run.nowMs + (retryDelayMs(outageRetry, outages + 1, fault) ?? 0)
    return { ...failed, status: 'waiting', outages: outages + 1, dueMs }
  }
  const delayMs = retryDelayMs(request.options.retry, attempts - attemptsBefore - outages, fault)
  if (delayMs !== undefined) {
    const hasBug = step.kind === 'compensation' && bugBehind(attempt, fault, run) !== undefined
    return { ...failed, status: 'waiting', dueMs: run.nowMs + delayMs, ...(hasBug && { hasBug }) }
  }
  const broken = bugBehind(attempt, fault, run)
  if (broken === undefined) return failed
  const isUndelivered =
    step.target !== undefined &&
    fault.code === 'message-unknown' &&
    fault.message.includes(`"${step.target}"`)
  return {
    ...step,
    status: 'waiting',
    fault: { ...broken.toJSON(), ...(step.kind === 'compensation' && { hint: brokenUndoHint }) },
    blocked: { codeId: run.codeId },
    ...(isUndelivered && { undelivered: (step.undelivered ?? 0) + 1 }),
  }
}

function isRepeatedChild({ code, details }: Fault, { isChild }: StepRequest, path: string): boolean {
  return isChild === true && code === 'child-conflict' && details?.['repeatedBy'] === path
}

function bugBehind(
  { request, hasDeclaredRefusal }: AttemptEvidence,
  fault: Fault,
  { path }: RunFacts,
): Fault | undefined {
  if (hasDeclaredRefusal === true) return undefined
  const subject = `the ${request.kind} "${request.name}"`
  if (fault.code === 'step-failed' && isBug(fault.cause)) return workflowBroken(path, subject, fault.cause)
  // A child that has failed has ended, so no fix would change its result. One in another tenant has never started.
  const isFixable = request.isChild !== true || fault.code === 'tenant-denied'
  return isFixable && reportsBug(fault) ? receiverBroken(path, subject, fault) : undefined
}

/** A retry would repeat the effect and fail in the same way, and a failure would leave the effect uncompensated. */
export function unrecorded(step: StepRecord, cause: Fault): StepRecord {
  return {
    ...step,
    status: 'waiting',
    fault: stepUnrecorded(step.name, cause).toJSON(),
    blocked: 'unrecorded',
  }
}

/** Whether an error says that the attempt had no effect. A dropped connection or an abort leaves the outcome open. */
function isRefusal(attempt: AttemptEvidence, error: unknown): boolean {
  const { signal } = attempt.controller
  if (attempt.hasEffect === true || (signal.aborted && error === signal.reason)) return false
  // Libraries report an abort with errors of their own.
  return Fault.is(error) || attempt.hasDeclaredRefusal === true
}

/** Only `true` counts, so that the promise of an async function does not declare every error a refusal. */
function isDeclaredRefusal({ options }: StepRequest, error: unknown): boolean {
  try {
    return options.isRefusal?.(error) === true
  } catch {
    return false
  }
}

export function stepFault(error: unknown, name: string): Fault {
  return Fault.wrap(error, 'step-failed', `Cannot finish the step "${name}"`)
}

function inDoubt(fault: Fault): Fault {
  const { code, message, hint, details, cause } = fault
  // An unknown outcome alone would make the run's callers take it for an outage.
  const options = { hint, cause, details: { ...details, isTransient: false }, outcome: 'unknown' } as const
  const copy = new Fault(code as FaultCode, message, options)
  return setSource(setShown(copy, isShown(fault)), sourceOf(fault))
}
