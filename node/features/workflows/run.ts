// Handles the messages of one workflow run.
import { countFailure } from '../../../runtime/cell/diagnostics/accounting.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { secretId } from '../../../runtime/messaging/outgoing-call.ts'
import { localRef } from '../../../runtime/messaging/ref.ts'
import { isAwaitedByOthers, mustJoin, recordLeaving } from './children/waiting-parents.ts'
import { recordResolvedChild, resolvesChild } from './children/resolved-child.ts'
import { leavingMetadata } from './children/child.ts'
import { admissionOf, deliverReports, hasUnsentReports, owesReports } from './children/parent-reports.ts'
import { payloadDigest } from '../../../runtime/durable/keys/digest.ts'
import { stuckCompensations } from './replay/compensation.ts'
import { mayRepeatUncertain, stuckRunOf } from './operator/stuck-run.ts'
import { ticketsIn } from './tickets.ts'
import { RunDriver } from './driver.ts'
import {
  checkWorkflowName,
  decisionMissing,
  runActive,
  runUnreported,
  startConflict,
  workflowEnded,
  workflowFull,
  workflowStepsMax,
  workflowUnknown,
} from './faults.ts'
import { callOf, hasEnded, isActive, newHistory, parentMetadata, signalIdOf } from './history/history.ts'
import { reopened, retryConflict, retryOf } from './operator/reopen.ts'
import { meets, runDetails, runFields, statusOf } from './operator/summary.ts'
import { publishSpan } from './steps/step-report.ts'
import { nextTaskResults } from '../../../runtime/handlers/tasks.ts'
import { Resumption } from './operator/resumption.ts'
import { formatLevels } from '../../../runtime/contracts/format-level.ts'
import { phaseOf } from './history/phase.ts'
import type { CancelReply, ChildReport } from './children/child.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { WorkflowCode } from './driver.ts'
import type { History, StepRecord, WaitingParent, WorkflowSelf } from './history/history.ts'
import type { RunCondition } from './operator/summary.ts'
import type { AttemptResult } from './steps/step-runner.ts'
import type { RunDetails, WorkflowSignal, WorkflowStatus } from './types.ts'

/** Callers that can wait for the end of one workflow run; the oldest times out. */
export const workflowWaitersMax = 1_000
/** Below the default timeout of an ask, whose expiry would count as a failure. */
const pollMs = 4_000

/** An operator's action on a run that a filter has selected. */
export interface FilteredAction extends RunCondition {
  readonly message: 'retry' | 'pause' | 'resume' | 'cancel' | 'signal' | 'delete'
  readonly payload: unknown
}

/** Belongs to one incarnation. Its methods run in the actor's handlers, so they never overlap. */
export class WorkflowRun {
  readonly #self: WorkflowSelf
  readonly #code: WorkflowCode
  #driver: RunDriver
  readonly #waiters: string[] = []
  /** Waiters that ask again, and get the current status before their ask would expire. */
  readonly #pollers: string[] = []
  /** The key of the ask, transaction or compensation for which the run is listed as stuck. */
  #stuckStep: string | undefined = undefined

  constructor(self: WorkflowSelf, code: WorkflowCode) {
    this.#self = self
    this.#code = code
    this.#driver = new RunDriver(self, code)
  }

  /** @throws {Fault} `workflow-unknown` */
  status(): WorkflowStatus {
    const { state } = this.#self
    this.#checkKnown()
    const steps = Array.from(state.steps.values(), ({ name, kind, status, attempts, dueMs, fault }) => ({
      name,
      kind,
      status,
      attempts,
      dueMs,
      fault,
    }))
    const obstacle = isActive(state) ? state.divergence : undefined
    return {
      status: statusOf(state),
      result: this.#driver.log.copy(state.result),
      fault: obstacle ?? state.fault,
      steps,
    }
  }

  async start(input: unknown): Promise<WorkflowStatus> {
    const self = this.#self
    const { log } = this.#driver
    if (self.state.status !== 'new') {
      this.#checkSameStart(input)
      return this.status()
    }
    const started = {
      input: log.copy(input),
      runId: secretId(localRef(self.ref).host.random),
      startedMs: self.now(),
      countsByEntity: true,
      copiesInputs: true,
      createsOnce: true,
      ...(self.node.formatLevel >= formatLevels.guardedRuns && { guardsEffects: true }),
      ...(Object.keys(self.metadata).length > 0 && { metadata: self.metadata }),
    }
    return await this.#change(() => log.record('started', started))
  }

  /** Only a repeat of the first `start` gets the run's status. A parent makes its own checks of its child. */
  #checkSameStart(input: unknown): void {
    const { state, path, metadata } = this.#self
    if (state.runId === '' || metadata[parentMetadata] !== undefined) return
    const [first, caller] = [state.metadata?.['caller'], metadata['caller']]
    if (first !== undefined && caller !== undefined && first !== caller)
      throw startConflict(path, 'by another user')
    // `continueAsNew` has replaced the first input.
    if (state.generation !== undefined) return
    if (payloadDigest(this.#driver.log.copy(input) ?? null) !== payloadDigest(state.input ?? null))
      throw startConflict(path, 'with another input')
  }

  async signal(signal: WorkflowSignal): Promise<WorkflowStatus> {
    const { state, path } = this.#self
    const driver = this.#driver
    const { name, payload, id } = Object(signal) as WorkflowSignal
    checkWorkflowName('the name of a signal', name)
    if (id !== undefined) checkWorkflowName('the id of a signal', id)
    const ids = id === undefined ? [] : [id, signalIdOf(signal)]
    if (ids.some((one) => state.signalIds.has(one) || state.formerSignalIds?.has(one) === true))
      return this.status()
    if (!takesSignals(state)) throw workflowEnded('signal', path, state.status)
    if (Math.max(state.signals.length, state.signalIds.size) >= workflowStepsMax)
      throw workflowFull('signals')
    const { caller } = this.#self.metadata
    const stored = driver.log.copy({ name, payload, id, ...(caller !== undefined && { caller }) })
    let isStored = false
    this.#release()
    await this.advance(async () => {
      // A timeout that expired while the run was down comes first.
      await driver.catchUp()
      isStored = takesSignals(driver.log.history)
      if (isStored) driver.log.record('signalled', stored)
    })
    if (isStored) return this.status()
    throw workflowEnded('signal', path, this.#self.state.status)
  }

  async cancel(reason: unknown): Promise<CancelReply> {
    const { state, path, metadata } = this.#self
    const { log, steps } = this.#driver
    const fault = new Fault('workflow-cancelled', `Workflow "${path}" was cancelled${suffixOf(reason)}`, {
      hint: 'Start a new run under another key.',
    })
    if (state.status === 'new')
      return await this.#change(() => log.record('ended', { status: 'cancelled', fault: fault.toJSON() }))
    const call = metadata[parentMetadata]
    const isLate = call === undefined && isFirstLateCancellation(state)
    const recordLate = (): void =>
      log.record('cancelledLate', { endsCancelled: phaseOf(state).kind === 'needs-outcome' })
    if (isLate && !isActive(state)) return await this.#change(recordLate)
    if (!isActive(state) || state.abort?.isCancelled === true) return this.status()
    const isShared =
      call !== undefined && metadata[leavingMetadata] !== undefined && isAwaitedByOthers(state, call)
    if (isShared) return { ...(await this.#change(() => recordLeaving(log, call))), isShared }
    return await this.#change(async () => {
      if (isLate) recordLate()
      // A run that has failed keeps its fault, and lets its plain steps and compensations finish.
      if (state.abort !== undefined)
        return steps.cancelChildren((await this.#driver.replayer.replay()).pending, fault)
      log.record('aborted', { fault: fault.toJSON(), isCancelled: true })
      log.afterCommit(() => steps.abort(fault))
    })
  }

  async pause(reason: unknown): Promise<WorkflowStatus> {
    this.#checkActive('pause')
    const fault = new Fault(
      'workflow-paused',
      `Workflow "${this.#self.path}" was paused${suffixOf(reason)}`,
      {
        hint: 'Send "resume" to continue it.',
      },
    )
    return await this.#change(() => this.#driver.log.record('pauseChanged', fault.toJSON()))
  }

  async resume(given: unknown): Promise<WorkflowStatus> {
    const { state } = this.#self
    if (phaseOf(state).kind !== 'undo-failing') this.#checkActive('resume')
    return await this.#change(() => new Resumption(this.#self, this.#driver).take(given))
  }

  async retry(): Promise<WorkflowStatus> {
    const self = this.#self
    this.#checkKnown()
    const { divergence, isCancelledLate } = self.state
    const phase = phaseOf(self.state)
    // The step's next attempt has the same idempotency key.
    if (isActive(self.state) && !mayRepeatUncertain(self.state)) {
      if (phase.kind === 'needs-outcome') throw decisionMissing('retry', self.path, phase.fault)
      this.#checkRepeatable()
      if (divergence !== undefined) return await this.resume(undefined)
      const delayed = [...self.state.steps.values()].filter(
        ({ status, fault, ticket }) => status === 'waiting' && fault !== undefined && ticket === undefined,
      )
      return await this.#change(() => {
        for (const step of delayed) this.#driver.log.record('stepChanged', reopened(step, self.now()))
      })
    }
    const retried = retryOf(self.state, self.path, self.now())
    if (isCancelledLate === true && retried.status === 'running')
      throw retryConflict(self.path, 'it was cancelled')
    return await this.#change(() => {
      this.#driver.log.record('retried', retried)
      this.#driver.replayer.discard()
    })
  }

  /** Returns the final status, or defers the reply until there is one. @throws {Fault} `workflow-unknown` */
  ended(isPoll: boolean): unknown {
    this.#checkKnown()
    if (hasEnded(this.#self.state)) return this.status()
    const id = this.#self.defer()
    if (isPoll && this.#pollers.length === 0) this.#self.after(pollMs, 'answerPolls')
    const waiters = isPoll ? this.#pollers : this.#waiters
    if (waiters.push(id) > workflowWaitersMax) waiters.shift()
    return id
  }

  async join(call: string): Promise<void> {
    if (mustJoin(this.#self.state, call))
      await this.advance(() => this.#driver.log.record('parentJoined', call))
  }

  /** Returns whether the run will tell this parent of its end. */
  async reportTo(parent: WaitingParent): Promise<boolean> {
    // This parent may have begun to wait before its cluster counted parents.
    await this.join(callOf(parent))
    const admit = admissionOf(this.#self, parent)
    if (admit !== undefined) await this.advance(() => admit(this.#driver.log))
    return admit !== undefined
  }

  async childEnded(report: ChildReport): Promise<void> {
    if (resolvesChild(this.#self.state, report))
      return await this.advance(() => {
        recordResolvedChild(this.#driver.log, report)
        this.#driver.replayer.discard()
      })
    if (!isActive(this.#self.state)) return
    await this.advance(async () => {
      await this.#driver.catchUp()
      this.#driver.steps.childEnded(report)
    })
  }

  answerPolls(): void {
    if (this.#pollers.length > 0) this.#self.cancel('answerPolls')
    for (const id of this.#pollers.splice(0)) this.#self.reply(id, this.status())
  }

  details(): RunDetails {
    this.#checkKnown()
    return runDetails(this.#self.state)
  }

  async delete(): Promise<void> {
    const self = this.#self
    this.#checkKnown()
    if (isActive(self.state)) throw runActive(self.path)
    if (owesReports(self)) await deliverReports(self, this.#driver.log)
    if (owesReports(self)) throw runUnreported(self.path)
    const wasStuck = this.#isStuck
    await self.forget()
    self.state = newHistory(self.state.id)
    if (wasStuck) this.#reportStuck()
    this.#driver = new RunDriver(self, this.#code)
    const { host, runningCell: cell } = localRef(self.ref)
    if (cell !== undefined) host.passivateSoon(cell)
  }

  /** Returns false, and does nothing, if the run no longer matches the filter. */
  async actIf(action: FilteredAction): Promise<WorkflowStatus | undefined | false> {
    const { message, payload } = action
    if (!meets(runFields(this.#self.state), action)) return false
    if (
      message === 'resume' &&
      Reflect.has(Object(payload) as object, 'accept') &&
      !isActive(this.#self.state)
    )
      return false
    if (message === 'resume' && payload === undefined) this.#checkRepeatable()
    return (await this[message](payload as never)) ?? undefined
  }

  /** The durable timer has fired. */
  async wake(): Promise<void> {
    const hasExpired = this.#self.now() >= this.#driver.expiresMs
    if (hasUnsentReports(this.#self.state)) await this.advance()
    else if (stuckCompensations(this.#self.state).length > 0) await this.advance(() => this.#retryStuck())
    else if (hasExpired && owesReports(this.#self))
      this.#self.after(pollMs, 'advance', undefined, { durable: true })
    else if (hasExpired) await this.delete()
    else if (this.#self.state.status !== 'new') await this.advance()
  }

  /** Gives each stuck compensation one more attempt. */
  #retryStuck(): void {
    const { log, replayer } = this.#driver
    const nowMs = this.#self.now()
    const dueNow = (step: StepRecord): StepRecord => ({ ...step, status: 'waiting', dueMs: nowMs })
    const steps = stuckCompensations(log.history).map(dueNow)
    log.record('retried', { ...retryOf(log.history, this.#self.path, nowMs), steps })
    replayer.discard()
  }

  recovered(): void {
    const { state, ref } = this.#self
    if (this.#driver.isHeld) return
    // This may be the code that a paused run waits for.
    if (isActive(state) && state.divergence !== undefined) ref.tell('advance')
    // Up to release 0.7.0, a stopping node could withdraw a request for which its run still waits.
    else if (ticketsIn(state).some(([, isUsed]) => !isUsed)) this.#driver.steps.tickets.send()
  }

  queued(id: string): void {
    this.#driver.steps.tickets.stored(id)
  }

  /** A queue offers a slot, or asks whether it is still used. */
  async admitted({ id, queue }: { readonly id: string; readonly queue: string }): Promise<void> {
    const { tickets } = this.#driver.steps
    // The queue asks again.
    if (this.#driver.isHeld) return
    tickets.offered = id
    try {
      if (isActive(this.#self.state) && !tickets.isUsed(id)) await this.advance()
    } finally {
      tickets.offered = undefined
    }
    tickets.answerOffer(id, queue)
  }

  /** An attempt of an earlier incarnation reports that it is still running, or has ended. */
  async lingering({ key, isOver }: { readonly key: string; readonly isOver: boolean }): Promise<void> {
    this.#driver.steps.lingering(key, isOver)
    if (isOver && isActive(this.#self.state)) await this.advance()
  }

  /** The results that are next in the mailbox share this commit, because each commit looks at all open steps. */
  attemptEnded(result: AttemptResult): Promise<void> {
    const { steps } = this.#driver
    const { runningCell: cell } = localRef(this.#self.ref)
    steps.attemptEnded(result)
    for (const { name, payload } of cell === undefined ? [] : nextTaskResults(cell, workflowStepsMax))
      if (name === 'attemptEnded') steps.attemptEnded(payload as AttemptResult)
    return this.advance()
  }

  async advance(change?: () => unknown): Promise<void> {
    const hadFailed = hasFailed(this.#self.state)
    const hadEnded = hasEnded(this.#self.state)
    const wasStuck = this.#isStuck || this.#stuckStep !== undefined
    await this.#driver.advance(change)
    const { host, runningCell: cell } = localRef(this.#self.ref)
    if (wasStuck || this.#isStuck) this.#reportStuck()
    if (!hadFailed && hasFailed(this.#self.state)) countFailure(host, this.#self.path)
    if (!hadFailed && !hadEnded && cell !== undefined) countRun(cell, this.#self.state)
    if (!hasEnded(this.#self.state)) return
    this.answerPolls()
    for (const id of this.#waiters.splice(0)) this.#self.reply(id, this.status())
    if (!hadEnded && cell !== undefined) host.passivateSoon(cell)
  }

  get #isStuck(): boolean {
    return stuckRunOf(this.#self.state) !== undefined
  }

  #reportStuck(): void {
    const { state, ref } = this.#self
    const { stuck } = localRef(ref).runningCell?.extras.durable ?? {}
    const found = stuckRunOf(state)
    const isRetrying = this.#stuckStep !== undefined && state.steps.get(this.#stuckStep)?.status === 'running'
    if (found === undefined && isRetrying) return
    this.#stuckStep = found?.retriedStep
    if (found === undefined) stuck?.remove('run', '')
    else stuck?.add(found.item)
  }

  /** On a node that holds its work, a run goes on once a caller has acted on it. */
  #release(): void {
    const { host, runningCell: cell } = localRef(this.#self.ref)
    if (cell !== undefined) host.heldWork?.releaseRun(cell)
  }

  async #change(change: () => unknown): Promise<WorkflowStatus> {
    this.#release()
    await this.advance(change)
    return this.status()
  }

  #checkRepeatable(): void {
    const { state, path } = this.#self
    if (phaseOf(state).kind !== 'needs-result') return
    throw new Fault('retry-conflict', `Cannot retry "${path}": its step has already taken effect`, {
      hint: 'Resume this run with a result, or without one to repeat the effect.',
    })
  }

  #checkKnown(): void {
    const { state, path } = this.#self
    if (state.status === 'new' && state.signals.length === 0) throw workflowUnknown(path)
  }

  #checkActive(attempt: string): void {
    const { state, path } = this.#self
    if (!isActive(state))
      throw hasEnded(state) ? workflowEnded(attempt, path, state.status) : workflowUnknown(path)
  }
}

/** No message is answered with this failure, so a canary would not see it otherwise. */
function countRun(cell: Cell, history: History): void {
  const { status, abort, fault, divergence } = history
  if (status === 'completed') cell.host.operations.runEnded(cell, undefined)
  else if (hasFailed(history)) {
    const cause = abort?.fault ?? fault ?? divergence
    cell.host.operations.runEnded(cell, cause)
    publishSpan(cell.host, {
      path: cell.path,
      name: 'run',
      tookMs: 0,
      error: cause?.code ?? 'workflow-failed',
      metadata: history.metadata,
    })
  }
}

function hasFailed({ status, abort, divergence }: History): boolean {
  return (
    status === 'failed' ||
    abort?.isCancelled === false ||
    (divergence !== undefined && divergence.code !== 'workflow-paused')
  )
}

/** A run that has failed could still be continued with `retry`. */
function isFirstLateCancellation({ abort, isCancelledLate }: History): boolean {
  return abort?.isCancelled === false && isCancelledLate !== true
}

function takesSignals(history: History): boolean {
  return !hasEnded(history) && history.abort === undefined
}

function suffixOf(reason: unknown): string {
  return typeof reason === 'string' ? `: ${reason}` : ''
}
