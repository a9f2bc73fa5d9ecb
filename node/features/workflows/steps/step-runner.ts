// Runs the individual steps of a workflow: attempts, retries, timeouts and sleeps.
//
// An attempt's start is committed before its function runs, so that a recovery knows of every effect that may have
// happened. Its result waits in memory until the driver records it. A step that the history shows as running, and that
// has no attempt here, was interrupted by a crash or a move, or waits for its child.
import { hideIfNested } from '../../../../runtime/faults/nested-faults.ts'
import { classifyAppFault } from '../../../../runtime/handlers/look-alikes.ts'
import { derivedKeys } from '../../../../runtime/durable/keys/derived-keys.ts'
import { recreationMetadata } from '../../../../runtime/durable/existence.ts'
import { localRef, refAt } from '../../../../runtime/messaging/ref.ts'
import { stepTransact } from './step-transact.ts'
import { hasCompensation, idempotencyKeyOf } from './step-request.ts'
import { stepAsk } from './step-ask.ts'
import { ancestorsMetadata, childDueMs } from '../children/child.ts'
import { parentMetadata } from '../history/history.ts'
import { slotLeaseMs } from '../../patterns/queue.ts'
import { withMetadata } from '../../../../runtime/handlers/tasks.ts'
import { withOwner } from '../../../../runtime/cell/context.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { keepingSlot } from '../slot-keeper.ts'
import { attemptObserver, stepFailpoints } from './step-failpoint.ts'
import { Tickets } from '../tickets.ts'
import { invariant } from '../../../../runtime/base/invariant.ts'
import { brokenRetryMs } from '../../patterns/code-id.ts'
import { afterFailure, stepFault, thrownBy, unrecorded } from './step-failure.ts'
import { beginAttempt } from './step-report.ts'
import { watchingForHang } from './step-hang.ts'
import { rulesOf } from '../history/rules.ts'
import { ClaimQueue, StepClaims } from './step-claims.ts'
import { sendRelease } from './key-releases.ts'
import type { AttemptEvidence } from './step-failure.ts'
import type { ChildReport } from '../children/child.ts'
import type { StepContext } from '../types.ts'
import type { Owner } from '../../../../runtime/cell/context.ts'
import type { StepRequest } from './step-request.ts'
import type { StepRecord, WorkflowSelf } from '../history/history.ts'
import type { RunLog } from '../history/run-log.ts'

/** The message from a step's task; `context` is the attempt. */
export interface AttemptResult {
  readonly key: string
  readonly context: number
  readonly value?: unknown
  readonly fault?: Fault
}

/** `recorded`: its start is not committed yet. `returned`: its result is not committed yet. */
type AttemptPhase = 'recorded' | 'running' | 'returned'

/** An attempt that this incarnation has begun. */
interface Attempt extends AttemptEvidence {
  phase: AttemptPhase
  /** See `AttemptFacts.leaveTo`. */
  child?: string
  result?: AttemptResult
  hasQueried?: true
  changedNothing?: true
  /** It has sent an entity a change through a ref or `node.transact`, which was not refused. */
  hasActed?: true
  /** Unset for a child, which counts as a run of its own. */
  report?: (fault?: Fault) => void
  /** One for each ask that has stored a key. */
  releases?: (() => void)[]
  /** The same for refusals. */
  refusalReleases?: (() => void)[]
}

export class StepRunner {
  readonly #self: WorkflowSelf
  readonly #log: RunLog
  readonly #owner: Owner
  readonly #codeId: string
  readonly tickets: Tickets
  readonly claims: ClaimQueue
  readonly #attempts = new Map<string, Attempt>()
  /** The keys of the attempts whose result is not committed, in the order in which they returned. */
  readonly #returned = new Set<string>()
  /** In a run that holds a queue's slot: until when an interrupted attempt counts as still running. */
  readonly #lingering = new Map<string, number>()

  /** @param codeId differs for each load of the workflow's code */
  constructor(self: WorkflowSelf, log: RunLog, owner: Owner, codeId: string) {
    this.#self = self
    this.#log = log
    this.#owner = owner
    this.#codeId = codeId
    this.tickets = new Tickets(self)
    this.claims = new ClaimQueue(self)
    for (const key of self.state.steps.keys()) this.lingering(key, false)
  }

  lingering(key: string, isOver: boolean): void {
    const { ticket, steps } = this.#log.history
    const { status, target, dueMs = Infinity } = steps.get(key) ?? {}
    if (ticket === undefined || status !== 'running' || target !== undefined) return
    this.#lingering.set(key, isOver ? 0 : Math.min(dueMs, this.#self.now() + slotLeaseMs))
  }

  /** How long the step must wait before it is repeated, if it has had to. */
  lingersMs(key: string): number | undefined {
    const untilMs = this.#lingering.get(key)
    return untilMs === undefined ? undefined : untilMs - this.#self.now()
  }

  attemptEnded(result: AttemptResult): void {
    const attempt = this.#attempts.get(result.key)
    const step = this.#log.history.steps.get(result.key)
    if (attempt?.phase !== 'running' || step?.attempts !== result.context) return
    if (result.fault?.code === 'task-interrupted') this.#attempts.delete(result.key)
    else {
      attempt.phase = 'returned'
      attempt.result = result
      this.#returned.add(result.key)
      if (step.ticket !== undefined) this.tickets.finished(step.ticket)
    }
  }

  /** Ignores the report for an attempt that has ended otherwise. */
  childEnded({ runId, key, attempts, result, fault }: ChildReport): void {
    const { history } = this.#log
    const step = history.steps.get(key)
    if (history.runId !== runId || step?.status !== 'running' || step.attempts !== attempts) return
    const ended = { ...step, dueMs: undefined, ticket: undefined }
    this.#end(
      step,
      fault === undefined ? this.#completed(ended, result) : { ...ended, status: 'failed', fault },
    )
  }

  isRunning(key: string): boolean {
    return this.#attempts.has(key)
  }

  /** Asks the running attempts to stop; their outcomes are still recorded. */
  abort(reason: Fault): void {
    for (const { controller } of this.#attempts.values()) controller.abort(reason)
  }

  /** Cancels the running children of a run that has failed. `begin` does the rest, also after a crash. */
  cancelChildren(pending: readonly StepRequest[], reason: Fault): void {
    for (const { key, isChild } of pending) {
      const step = this.#log.history.steps.get(key)
      if (isChild !== true || step?.status !== 'running' || step.cancellation !== undefined) continue
      this.#log.record('stepChanged', { ...step, cancellation: reason.toJSON() })
      this.#log.afterCommit(() => this.#attempts.get(key)?.controller.abort(reason))
    }
  }

  /** Cancels the steps that still run when the function has returned and whose outcome matters, and returns them. */
  cancelAbandoned(pending: readonly StepRequest[]): StepRequest[] {
    const { steps } = this.#log.history
    const children = pending.filter(
      (one) => (one.isChild === true || hasCompensation(one)) && steps.get(one.key)?.status === 'running',
    )
    for (const request of children) {
      this.#rejoinChild(request)
      this.#log.afterCommit(() =>
        this.#attempts.get(request.key)?.controller.abort(parentEnded(this.#self.path)),
      )
    }
    return children
  }

  cancelAll(): void {
    for (const key of this.#attempts.keys()) this.#self.cancel(key)
    this.#attempts.clear()
    this.#returned.clear()
  }

  /** Forgets the attempts whose start was not committed. */
  rollBack(): void {
    for (const [key, { phase }] of this.#attempts) if (phase === 'recorded') this.#attempts.delete(key)
  }

  /** Records the ends of attempts until the commit is full, and returns whether there were any. */
  recordAttempts(): boolean {
    let hasRecorded = false
    for (const _ of this.recordEachAttempt()) {
      hasRecorded = true
      if (this.#log.isFull) break
    }
    return hasRecorded
  }

  /** Records the end of each attempt that has returned, in that order, and then the timeouts. Yields each key. */
  *recordEachAttempt(): Generator<string> {
    for (const key of [...this.#returned, ...this.#attempts.keys()]) {
      const attempt = this.#attempts.get(key)
      if (attempt === undefined) continue
      const { request, result, phase } = attempt
      const step = this.#log.history.steps.get(key)
      if (phase === 'recorded' || step?.status !== 'running' || (result === undefined && !this.#isDue(step)))
        continue
      if (result !== undefined && attempt.child !== undefined) {
        this.#log.record('stepChanged', { ...step, child: attempt.child })
        this.#attempts.delete(key)
        this.#returned.delete(key)
        yield key
        continue
      }
      const hasActed = attempt.hasActed === true && this.#keepsDoubt(request)
      const ended = {
        ...step,
        dueMs: undefined,
        ticket: undefined,
        ...(hasActed && { mayHaveActed: true as const }),
      }
      const run = {
        path: this.#self.path,
        nowMs: this.#self.now(),
        codeId: this.#codeId,
        isAborted: this.#log.history.abort !== undefined,
        mayRepeatChild: rulesOf(this.#log.history).mayRepeatChild,
      }
      const fault = result === undefined ? stepTimeout(request) : result.fault
      if (result === undefined) attempt.report?.(fault)
      this.#end(
        step,
        fault === undefined
          ? this.#completed(ended, result?.value)
          : afterFailure(attempt, ended, fault, run),
      )
      yield key
    }
  }

  /** Begins the requests that are new, or whose attempt a crash or move interrupted. Returns whether there were any. */
  begin(requests: readonly StepRequest[]): boolean {
    let hasBegun = false
    for (const request of requests) {
      const { key, name, kind, run } = request
      const step = this.#log.history.steps.get(key)
      if (step?.status === 'running' && step.child !== undefined) {
        const isCancelled = this.#log.history.abort?.isCancelled === true || step.cancellation !== undefined
        if (isCancelled || childDueMs(step) <= this.#self.now()) this.#rejoinChild(request)
        continue
      }
      const isInterrupted =
        step?.status === 'running' && !this.#attempts.has(key) && (this.lingersMs(key) ?? 0) <= 0
      if (step !== undefined && !isInterrupted && !this.#isAdmitted(step)) continue
      if (run !== undefined) this.#attempt(request, step)
      else
        this.#log.record('stepChanged', {
          key,
          name,
          kind,
          attempts: 0,
          status: 'waiting',
          dueMs: this.#deadline(request),
        })
      hasBegun = true
      if (this.#log.isFull) break
    }
    return hasBegun
  }

  /** Fires the first of `fireEachDue`, and returns whether there was one. */
  fireDue(requests: readonly StepRequest[]): boolean {
    return this.fireEachDue(requests).next().done !== true
  }

  /**
   * Ends the sleeps, waits and retry delays in the order in which they were due, so that downtime does not change a race's
   * winner. Yields each key.
   */
  *fireEachDue(requests: readonly StepRequest[]): Generator<string> {
    const due: [request: StepRequest, step: StepRecord][] = []
    for (const request of requests) {
      const step = this.#log.history.steps.get(request.key)
      if (step?.status === 'waiting' && this.#isDue(step)) due.push([request, step])
    }
    for (const [request, step] of due.toSorted(([, a], [, b]) => (a.dueMs ?? 0) - (b.dueMs ?? 0))) {
      this.#fire(request, step)
      yield request.key
    }
  }

  #fire(request: StepRequest, step: StepRecord): void {
    if (request.run !== undefined) this.#attempt(request, step)
    else if (request.kind === 'sleep')
      this.#log.record('stepChanged', { ...step, status: 'completed', dueMs: undefined })
    else {
      const fault = signalTimeout(this.#self.path, request).toJSON()
      this.#log.record('stepChanged', { ...step, status: 'failed', dueMs: undefined, fault })
    }
  }

  /** Whether the bug that has blocked the step may be gone. That of an entity can be fixed on another node alone. */
  mayBeFixed({ blocked, target, atMs = 0 }: StepRecord): boolean {
    if (typeof blocked !== 'object') return false
    return (
      blocked.codeId !== this.#codeId || (target !== undefined && this.#self.now() >= atMs + brokenRetryMs)
    )
  }

  #end({ key, ticket }: StepRecord, ended: StepRecord): void {
    const attempt = this.#attempts.get(key)
    this.#log.record('stepChanged', {
      ...ended,
      ...(attempt?.hasQueried && { hasQueried: true }),
      ...(attempt?.changedNothing && { changedNothing: true }),
    })
    const releases = ended.status === 'completed' && attempt?.releases !== undefined ? attempt.releases : []
    const refusals =
      ended.status === 'completed' || ended.status === 'failed' ? attempt?.refusalReleases : undefined
    this.#log.afterCommit(() => {
      for (const release of releases.concat(refusals ?? [])) release()
      if (ticket !== undefined) this.tickets.finished(ticket)
      this.#self.cancel(key)
      this.#returned.delete(key)
      if (this.#attempts.get(key) === attempt) this.#attempts.delete(key)
    })
  }

  /** Continues an attempt that was left to its child, to cancel the child or to check on it. */
  #rejoinChild(request: StepRequest): void {
    const step = this.#log.history.steps.get(request.key)
    if (step?.child === undefined || this.#attempts.has(step.key)) return
    const attempt: Attempt = { request, controller: new AbortController(), phase: 'recorded' }
    this.#attempts.set(step.key, attempt)
    this.#log.afterCommit(() => {
      if (this.#self.state.steps.get(step.key)?.status === 'running') this.#start(attempt, step.attempts)
    })
  }

  #completed(step: StepRecord, value: unknown): StepRecord {
    try {
      return { ...step, status: 'completed', result: this.#log.copy(value) }
    } catch (error) {
      return unrecorded(step, stepFault(error, step.name))
    }
  }

  #attempt(request: StepRequest, previous: StepRecord | undefined): void {
    const { key, name, kind, target, digest, options } = request
    const {
      attemptsBefore,
      outages,
      undelivered,
      cancellation,
      fault,
      sent = this.#recordable(request.sent),
    } = previous ?? {}
    const kept = {
      key,
      name,
      kind,
      ...(target !== undefined && { target }),
      ...(attemptsBefore !== undefined && { attemptsBefore }),
      ...(sent && { sent }),
      ...(digest !== undefined && { digest }),
      ...(previous?.skipsClaims && { skipsClaims: true as const }),
      ...(this.#mayHaveActed(request, previous) && { mayHaveActed: true as const }),
      ...(outages !== undefined && { outages }),
      ...(undelivered !== undefined && { undelivered }),
      ...(cancellation !== undefined && { cancellation }),
    }
    this.#lingering.delete(key)
    const ticket = previous !== undefined && this.#isAdmitted(previous) ? previous.ticket : undefined
    if (options.queue !== undefined && ticket === undefined) {
      const queued = {
        attempts: previous?.attempts ?? 0,
        ticket: this.tickets.issue({ ...options, queue: options.queue }),
      }
      this.#log.record('stepChanged', { ...kept, status: 'waiting', fault, ...queued })
      return
    }
    const attempts = (previous?.attempts ?? 0) + 1
    const attempt: Attempt = { request, controller: new AbortController(), phase: 'recorded' }
    const dueMs = this.#deadline(request)
    this.#log.record('stepChanged', {
      ...kept,
      status: 'running',
      attempts,
      dueMs,
      ...(ticket && { ticket }),
    })
    this.#attempts.set(key, attempt)
    this.#log.afterCommit(() => this.#start(attempt, attempts))
  }

  #start(attempt: Attempt, number: number): void {
    const self = this.#self
    const { request, controller } = attempt
    const { key, name, kind, run } = request
    const { runId, abort, fault } = self.state
    // The attempt that this one repeats was told of the cancellation.
    if (kind === 'step' && abort?.isCancelled === true && fault !== undefined)
      controller.abort(Fault.from(fault))
    const { path, node, log, state: history } = self
    const step = history.steps.get(key) as StepRecord
    const { ticket, dueMs, cancellation } = step
    if (cancellation !== undefined) controller.abort(Fault.from(cancellation))
    const idempotencyKey = idempotencyKeyOf(path, runId, key)
    // The other kinds of step name their entities in the workflow's function, which is deterministic.
    const hasClaims =
      rulesOf(history).claimsEntities && step.target === undefined && step.skipsClaims !== true
    const claims = hasClaims ? new StepClaims(self, this.claims, step) : undefined
    const body = async (stopped: AbortSignal): Promise<unknown> => {
      let signal: AbortSignal | undefined
      const context: StepContext = {
        get idempotencyKey() {
          attempt.isKeyed = true
          return idempotencyKey
        },
        get signal() {
          return (signal ??= AbortSignal.any([stopped, controller.signal]))
        },
        attempt: number,
        node,
        log,
        entity: self.entity.bind(self),
        lookup: self.lookup.bind(self),
        async query(definition, query) {
          attempt.hasQueried = true
          const found = await self.query(definition, query)
          claims?.queried(found.rows)
          return found
        },
        transact: stepTransact(self, idempotencyKey, stopped, () => (attempt.hasEffect = true)),
        ask: stepAsk(self, idempotencyKey, stopped, {
          tookEffect(release, hasChanged) {
            if (request.isAsk === true && !hasChanged) attempt.changedNothing = true
            attempt.hasEffect = true
            ;(attempt.releases ??= []).push(release)
          },
          wasRefused: (release) => void (attempt.refusalReleases ??= []).push(release),
        }),
      }
      if (request.isChild !== true) attempt.report = beginAttempt(self, name)
      const ends = attemptObserver.begins?.(path, request)
      try {
        stepFailpoints.get(localRef(self.ref).host)?.(path, request)
        const facts = { path, history, step, stopped, leaveTo: (child: string) => (attempt.child = child) }
        let value: unknown
        try {
          value = await run?.(context, facts)
        } finally {
          // A refused claim comes before whatever the function has made of it.
          if (claims?.hasAny === true) await claims.settled()
        }
        attempt.report?.()
        ends?.('returned')
        return value
      } catch (error) {
        ends?.('threw', error)
        classifyAppFault(error, localRef(this.#self.ref).host, this.#self.path)
        if (error !== controller.signal.reason && error !== stopped.reason) hideIfNested(error)
        const failure = thrownBy(attempt, error)
        // A declared refusal is an answer, and an attempt that was told to stop has not failed.
        if (!stopped.aborted && !controller.signal.aborted)
          attempt.report?.(attempt.hasDeclaredRefusal === true ? undefined : failure)
        throw failure
      }
    }
    const slots = {
      step: ticket,
      run: history.ticket === undefined || step.target !== undefined ? undefined : key,
    }
    const task = (signal: AbortSignal): Promise<unknown> =>
      keepingSlot(self, slots, { signal, dueMs }, () =>
        watchingForHang(self, { request, number, stopped: signal }, body),
      )
    // Whoever woke the run, it acts as the caller that started it.
    const {
      [parentMetadata]: _,
      [ancestorsMetadata]: __,
      [recreationMetadata]: ___,
      ...starter
    } = history.metadata ?? {}
    const metadata = rulesOf(history).createsOnce
      ? history.metadata && starter
      : { ...starter, [recreationMetadata]: 'true' }
    const usedFlow = (call: string): void =>
      log.warn(
        `The ${kind} "${name}" has called flow for ${call}, which a replay cannot repeat. Move that call out of the ${kind}, or use its own ask and transact.`,
      )
    const acted = (): void => void (attempt.hasActed = true)
    const keyUsed: Owner['keyUsed'] = (receiver, once) =>
      (attempt.releases ??= []).push(() => sendRelease(refAt(localRef(self.ref).host, receiver), once))
    self.task(
      (signal) =>
        withOwner(
          {
            ...this.#owner,
            round: number,
            step: name,
            usedFlow,
            nextKey: derivedKeys(idempotencyKey),
            keyedCall: claims,
            keyUsed,
            acted,
          },
          () => withMetadata(metadata, () => task(signal)),
        ),
      { key, done: 'attemptEnded', failed: 'attemptEnded', context: number },
    )
    if (ticket !== undefined) this.tickets.started(ticket)
    invariant(attempt.phase === 'recorded', 'An attempt of a step started twice')
    attempt.phase = 'running'
  }

  /** The receiver of an ask, a transaction or a child knows the earlier attempts, so its refusal speaks for them. */
  #keepsDoubt({ kind, target }: StepRequest): boolean {
    return kind === 'step' && target === undefined && rulesOf(this.#log.history).pausesBehindEffects
  }

  #mayHaveActed(request: StepRequest, previous: StepRecord | undefined): boolean {
    if (previous === undefined || !this.#keepsDoubt(request)) return false
    return (
      previous.mayHaveActed === true || previous.status === 'running' || previous.fault?.outcome === 'unknown'
    )
  }

  /** An ask whose payload cannot be stored fails, or succeeds, by itself. */
  #recordable(sent: StepRecord['sent']): StepRecord['sent'] {
    try {
      return this.#log.copy(sent)
    } catch {
      return undefined
    }
  }

  #isAdmitted({ status, ticket }: StepRecord): boolean {
    return status === 'waiting' && ticket !== undefined && ticket.id === this.tickets.offered
  }

  #deadline({ options, untilMs }: StepRequest): number | undefined {
    const nowMs = this.#self.now()
    return options.timeoutMs === undefined ? undefined : Math.max(nowMs, untilMs ?? nowMs + options.timeoutMs)
  }

  #isDue({ dueMs }: StepRecord): boolean {
    return dueMs !== undefined && dueMs <= this.#self.now()
  }
}

function parentEnded(path: string): Fault {
  return new Fault('workflow-cancelled', `Workflow "${path}" returned before its step or child`, {
    hint: 'Await it to let it finish.',
  })
}

function stepTimeout({ name, options }: StepRequest): Fault {
  return new Fault('step-timeout', `Step "${name}" timed out after ${options.timeoutMs} ms`, {
    hint: 'Raise timeoutMs, and make the step idempotent.',
    outcome: 'unknown',
  })
}

function signalTimeout(path: string, { name, options }: StepRequest): Fault {
  return new Fault(
    'signal-timeout',
    `Signal "${name}" did not reach "${path}" within ${options.timeoutMs} ms`,
    {
      hint: 'Catch this fault in the workflow, or raise timeoutMs.',
    },
  )
}
