// The events and the durable state of one workflow run.
import type { Metadata } from '../../../../runtime/protocol/call-message.ts'
import type { FaultRecord } from '../../../../runtime/faults/fault.ts'
import type { Events, Self } from '../../../../runtime/definitions/actor.ts'
import type { StepAttempt, WorkflowSignal, WorkflowStatus, WorkflowStep } from '../types.ts'

/** The metadata of a child's `start` that names the call that made it: the parent's path, its run id and the step. */
export const parentMetadata = 'workflow.parent'

/** Attempts of a step whose times and errors are kept. */
const triesKept = 10
const errorCharacters = 1_000

/** A request for a slot of a queue, and then the slot. */
export interface Ticket {
  readonly id: string
  /** The path of the queue's entity. */
  readonly queue: string
  readonly key: string
  readonly priority: number
}

export interface StepRecord extends WorkflowStep {
  /** When the record was made. Absent in runs of version 0.1.0. */
  readonly atMs?: number
  /** Derived from the earlier records of the step, and not part of an event. */
  readonly startedMs?: number | undefined
  readonly tries?: readonly StepAttempt[] | undefined
  readonly ticket?: Ticket | undefined
  /** Kind, name and occurrence: `step:charge:1`. */
  readonly key: string
  /** The entity or child that it calls. A replay gives its result only to a call of the same one. */
  readonly target?: string | undefined
  /** The path of a child that will report its end, so that the running step needs no task. */
  readonly child?: string | undefined
  /** Set on the running step of a child if the run is cancelled after it has failed. */
  readonly cancellation?: FaultRecord | undefined
  /** What `flow.ask` sent, if its compensation sends the same. Later code may compute another value. */
  readonly sent?: { readonly payload: unknown } | undefined
  /** Of the payload of `flow.ask`, to notice that later code makes this call at another place. */
  readonly digest?: string | undefined
  /** It has run a query, so the run is a job over many entities. */
  readonly hasQueried?: boolean
  /** Attempts that met an outage of the cluster, which do not count against the retry policy. */
  readonly outages?: number | undefined
  /** Attempts whose message the receiver did not know. If all were such, the step has had no effect. */
  readonly undelivered?: number | undefined
  readonly result?: unknown
  /** The name of the signal that a `waitForAny` consumed. */
  readonly signal?: string
  /** Who sent the signal that a wait has received. */
  readonly caller?: string
  /** Attempts before the last `resume` or `retry`, which do not count against the retry policy. */
  readonly attemptsBefore?: number | undefined
  /** A waiting step that pauses its run: it took effect without a recorded result, or this load of the code has a bug. */
  readonly blocked?: 'unrecorded' | { readonly codeId: string } | undefined
  /** An operator's answer for a step that failed with an unknown outcome. */
  readonly hadEffect?: boolean
  /** One of its attempts has changed an entity or had an unknown outcome, so a refusal does not speak for the whole step. */
  readonly mayHaveActed?: true
  /** A claim of it was refused, so only an operator repeats it, who thereby accepts another entity. */
  readonly skipsClaims?: true
  /** The fault of its child since the compensation that had failed there was resolved. The function still gets `fault`. */
  readonly resolvedFault?: FaultRecord
  /** A completed `flow.ask` whose handler has changed nothing. */
  readonly changedNothing?: true
  /** An operator has accepted that the code now computes another payload for this ask. */
  readonly isChangeAccepted?: true
  /** What an operator has given its compensation instead of `result`. The workflow's function still gets `result`. */
  readonly corrected?: { readonly result: unknown }
  /** The last attempt of this compensation has met a bug, and further attempts follow. */
  readonly hasBug?: true
  /** An operator has completed it, and not its function. */
  readonly isByOperator?: true
}

/** The attempt of a parent's step. */
export interface WaitingParent extends Pick<StepRecord, 'key' | 'attempts'> {
  readonly path: string
  readonly runId: string
}

export interface StoredSignal extends WorkflowSignal {
  readonly caller?: string
}

export interface Loan {
  readonly signal: string
  readonly wait: StepRecord
}

export interface History {
  readonly id: string
  status: Exclude<WorkflowStatus['status'], 'paused' | 'queued'>
  /** Random; makes idempotency keys unique. */
  runId: string
  input: unknown
  /** That of the message `start`, with its caller. Every step runs with it. */
  metadata?: Metadata | undefined
  result: unknown
  fault: FaultRecord | undefined
  readonly steps: Map<string, StepRecord>
  /** By the key of a step that has not completed. See `step-claims.ts`. */
  claims?: Map<string, Set<string>>
  /** Keys of the finished steps, in the order in which a replay must deliver them. */
  readonly finished: string[]
  /** Set when compensation begins. The workflow function sees only the first `visible` finished steps. */
  abort: { readonly visible: number; readonly isCancelled: boolean; readonly fault?: FaultRecord } | undefined
  /** The run was cancelled after it had failed, so `retry` must not continue it. */
  isCancelledLate?: boolean
  /** That cancellation came while the run waited for an operator, so the run ends as cancelled. */
  endsCancelled?: boolean
  /** Why an active run cannot continue. */
  divergence?: FaultRecord | undefined
  /** Set from `pause` until `resume`. */
  pause?: FaultRecord | undefined
  /** The names for which `patched` is true. */
  patches?: Set<string>
  /** An outcome was taken back, so the function may no longer reach all of its patches. */
  isRewound?: boolean
  /** Unconsumed signals. */
  readonly signals: StoredSignal[]
  /** Waits that have lost a race and received a signal which is still stored, as they were before. One per name. */
  loans?: readonly Loan[]
  /** See `signalIdOf`. */
  readonly signalIds: Set<string>
  /** Those from before the last `continueAsNew`. */
  formerSignalIds?: ReadonlySet<string>
  /** Those that it must tell of its end. */
  parents?: readonly WaitingParent[]
  /** The calls that wait for this run, once they are not just the one that started it. See `waiting-parents.ts`. */
  waitingCalls?: Set<string>
  /** The calls that have got `compensation-failed` from this run, and must hear when that is resolved. */
  concernedCalls?: readonly string[] | undefined
  /** Its children get their inputs as they were at the call. Before version 0.8.0, they got them as they were later. */
  copiesInputs?: boolean | undefined
  /** Its creating messages are refused by an entity that exists. Absent before version 0.9.0. */
  createsOnce?: boolean | undefined
  /** It has started at format level 11 or later; see `RunRules`. */
  guardsEffects?: boolean | undefined
  /** An earlier generation has had effects, which nothing undoes any more. */
  hasEarlierEffects?: boolean | undefined
  generation?: number
  /** When the current generation began. Absent before version 0.4.0. */
  continuedMs?: number | undefined
  /** How a step numbers its transactions. Runs that started before 0.4.0 count them across all entities. */
  countsByEntity?: boolean | undefined
  /** Only in stored runs: the run has started on a node that refused negative delays. */
  mayRefuseDelays?: boolean | undefined
  startedMs?: number | undefined
  endedMs?: number | undefined
  /** For a run in a queue. It waits while `isQueued`, and then holds the slot until it ends. */
  ticket?: Ticket | undefined
  isQueued?: boolean
}

export interface HistoryEvents {
  started: Pick<
    History,
    | 'input'
    | 'runId'
    | 'startedMs'
    | 'metadata'
    | 'countsByEntity'
    | 'mayRefuseDelays'
    | 'copiesInputs'
    | 'createsOnce'
    | 'guardsEffects'
  >
  continued: Pick<History, 'input' | 'runId' | 'continuedMs' | 'hasEarlierEffects'>
  queued: Ticket
  admitted: undefined
  signalled: StoredSignal
  stepChanged: StepRecord
  claimed: readonly [step: string, claim: string]
  /** Completes a wait without consuming its signal. */
  lent: StepRecord
  /** The wait with this key consumes the signal after all. */
  loanKept: string
  /** These waits are open again. */
  loansReturned: readonly string[]
  /** An operator's word on a step, or on its child. */
  stepSettled: Pick<
    StepRecord,
    'key' | 'result' | 'hadEffect' | 'isChangeAccepted' | 'corrected' | 'resolvedFault'
  >
  stepForgotten: string
  divergenceChanged: FaultRecord | undefined
  pauseChanged: FaultRecord | undefined
  parentsChanged: readonly WaitingParent[]
  /** Replaces the entry of an earlier attempt. */
  parentAdded: WaitingParent
  parentJoined: string
  parentLeft: string
  patched: string
  /** Reopens a failed run, with the steps that failed it. */
  retried: {
    readonly status: 'running' | 'compensating'
    readonly steps: readonly StepRecord[]
    readonly fault: FaultRecord | undefined
  }
  aborted: { readonly fault: FaultRecord; readonly isCancelled: boolean }
  cancelledLate: { readonly endsCancelled: boolean }
  ended: Pick<History, 'status'> & Partial<Pick<History, 'result' | 'fault' | 'endedMs'>>
}

export type WorkflowSelf = Self<History, HistoryEvents>

export function newHistory(id: string): History {
  return {
    id,
    status: 'new',
    runId: '',
    input: undefined,
    result: undefined,
    fault: undefined,
    steps: new Map(),
    finished: [],
    abort: undefined,
    signals: [],
    signalIds: new Set(),
  }
}

/** Step records and values are immutable, so the copy shares them. */
export function copyHistory(history: History): History {
  const { steps, finished, signals, signalIds, patches, waitingCalls, claims } = history
  return {
    ...history,
    steps: new Map(steps),
    finished: [...finished],
    signals: [...signals],
    signalIds: new Set(signalIds),
    ...(claims !== undefined && { claims: structuredClone(claims) }),
    ...(patches !== undefined && { patches: new Set(patches) }),
    ...(waitingCalls !== undefined && { waitingCalls: new Set(waitingCalls) }),
  }
}

export const historyEvents: Events<History, HistoryEvents> = {
  started(
    history,
    {
      input,
      runId,
      startedMs,
      metadata,
      countsByEntity,
      mayRefuseDelays,
      copiesInputs,
      createsOnce,
      guardsEffects,
    },
  ) {
    if (guardsEffects === true) history.guardsEffects = true
    if (createsOnce === true) history.createsOnce = true
    if (copiesInputs === true) history.copiesInputs = true
    if (mayRefuseDelays === true) history.mayRefuseDelays = true
    if (countsByEntity === true) history.countsByEntity = true
    history.metadata = metadata
    history.status = 'running'
    history.input = input
    history.runId = runId
    history.startedMs = startedMs
  },
  continued(history, { input, runId, continuedMs, hasEarlierEffects }) {
    if (hasEarlierEffects === true) history.hasEarlierEffects = true
    history.continuedMs = continuedMs
    history.input = input
    history.runId = runId
    history.generation = (history.generation ?? 0) + 1
    history.formerSignalIds = new Set(history.signalIds)
    history.finished.length = 0
    history.ticket = undefined
    for (const collection of [history.steps, history.signalIds, history.patches, history.claims])
      collection?.clear()
    history.loans = []
    history.isRewound = false
    for (const signal of history.signals)
      if (signal.id !== undefined) history.signalIds.add(signalIdOf(signal))
  },
  queued(history, ticket) {
    history.ticket = ticket
    history.isQueued = true
  },
  admitted(history) {
    history.isQueued = false
  },
  signalled(history, signal) {
    history.signals.push(signal)
    if (signal.id !== undefined) history.signalIds.add(signalIdOf(signal))
  },
  stepChanged(history, step) {
    history.steps.set(step.key, withTimes(step, history.steps.get(step.key)))
    if (!isOpen(step)) history.finished.push(step.key)
    if (step.status === 'completed') history.claims?.delete(step.key)
    if (step.kind === 'signal' && step.status === 'completed') consume(history, step.signal ?? step.name)
  },
  claimed(history, [key, claim]) {
    history.claims ??= new Map()
    history.claims.set(key, (history.claims.get(key) ?? new Set<string>()).add(claim))
  },
  lent(history, step) {
    const wait = history.steps.get(step.key) as StepRecord
    history.loans = [...(history.loans ?? []), { signal: step.signal ?? step.name, wait }]
    history.steps.set(step.key, withTimes(step, wait))
    history.finished.push(step.key)
  },
  loanKept(history, key) {
    for (const { signal } of endLoans(history, [key])) consume(history, signal)
  },
  loansReturned(history, keys) {
    history.isRewound = true
    for (const { wait } of endLoans(history, keys)) {
      history.steps.set(wait.key, wait)
      history.finished.splice(history.finished.lastIndexOf(wait.key), 1)
    }
  },
  stepSettled(history, verdict) {
    history.steps.set(verdict.key, { ...(history.steps.get(verdict.key) as StepRecord), ...verdict })
  },
  stepForgotten(history, key) {
    const { steps, finished, abort } = history
    const index = finished.indexOf(key)
    history.isRewound = true
    steps.delete(key)
    endLoans(history, [key])
    if (index < 0) return
    finished.splice(index, 1)
    if (abort !== undefined && index < abort.visible) history.abort = { ...abort, visible: abort.visible - 1 }
  },
  divergenceChanged(history, fault) {
    history.divergence = fault
  },
  pauseChanged(history, fault) {
    history.pause = fault
  },
  parentsChanged(history, parents) {
    history.parents = parents
  },
  parentAdded(history, parent) {
    history.parents = [...parentsBesides(history, parent), parent]
  },
  parentJoined(history, call) {
    history.waitingCalls = waitingCallsOf(history).add(call)
  },
  parentLeft(history, call) {
    history.waitingCalls = waitingCallsOf(history)
    history.waitingCalls.delete(call)
    history.parents &&= history.parents.filter((parent) => callOf(parent) !== call)
  },
  patched(history, name) {
    history.patches ??= new Set()
    history.patches.add(name)
  },
  retried(history, { status, steps, fault }) {
    if (history.endedMs !== undefined && history.fault?.code === 'compensation-failed')
      history.concernedCalls = [...waitingCallsOf(history).union(new Set(history.concernedCalls))]
    history.status = status
    history.fault = fault
    // Its parents have had their answer.
    if (history.endedMs !== undefined && waitingCallsOf(history).size > 0) history.waitingCalls = new Set()
    history.endedMs = undefined
    history.ticket = undefined
    for (const step of steps) {
      history.steps.set(step.key, step)
      history.finished.splice(history.finished.lastIndexOf(step.key), 1)
    }
    if (status === 'compensating') return
    history.abort = undefined
    if (history.isCancelledLate === true) history.isCancelledLate = history.endsCancelled = false
    history.isRewound = true
    // The function requests the cancelled waits again.
    for (const { key, status: was } of history.steps.values())
      if (was === 'cancelled') history.steps.delete(key)
  },
  aborted(history, { fault, isCancelled }) {
    history.status = 'compensating'
    history.fault = fault
    history.abort = { visible: history.finished.length, isCancelled, fault }
    history.pause = undefined
    if (history.isQueued === true) [history.ticket, history.isQueued] = [undefined, false]
    // Running and unrecorded steps stay open, because their effects may need compensation.
    cancelSteps(history, ({ status, blocked }) => status === 'waiting' && blocked !== 'unrecorded')
  },
  cancelledLate(history, { endsCancelled }) {
    history.isCancelledLate = true
    history.endsCancelled = endsCancelled
  },
  ended(history, { status, result, fault, endedMs }) {
    history.endedMs = endedMs
    history.status = status
    history.result = result
    history.fault = fault
    if (fault?.code !== 'compensation-failed') history.concernedCalls &&= undefined
    cancelSteps(history, isOpen)
  },
}

export function callOf({ path, runId, key }: Omit<WaitingParent, 'attempts'>): string {
  return `${path} ${runId} ${key}`
}

export function parentsBesides({ parents = [] }: History, parent: WaitingParent): WaitingParent[] {
  return parents.filter(({ path, key }) => path !== parent.path || key !== parent.key)
}

export function waitingCallsOf({ waitingCalls, metadata }: History): Set<string> {
  const starter = metadata?.[parentMetadata]
  return waitingCalls ?? new Set(starter === undefined ? [] : [starter])
}

/** Signals of different names may have the same id. Version 0.1.0 stored the bare id. */
export function signalIdOf({ name, id }: WorkflowSignal): string {
  return JSON.stringify([name, id])
}

function consume({ signals }: History, name: string): void {
  signals.splice(
    signals.findIndex((signal) => signal.name === name),
    1,
  )
}

function endLoans(history: History, keys: readonly string[]): Loan[] {
  const { loans = [] } = history
  history.loans = loans.filter(({ wait }) => !keys.includes(wait.key))
  return loans.filter(({ wait }) => keys.includes(wait.key))
}

function withTimes(step: StepRecord, previous: StepRecord | undefined): StepRecord {
  const { atMs, status, attempts, fault } = step
  if (atMs === undefined) return step
  let tries = previous?.tries ?? []
  const isSameAttempt =
    step.child !== undefined || (step.cancellation !== undefined && attempts === previous?.attempts)
  if (status === 'running' && isSameAttempt) return { ...step, startedMs: previous?.startedMs, tries }
  const last = tries.at(-1)
  if (previous?.status === 'running' && last !== undefined) {
    const isInterrupted = status === 'running' || (status === 'waiting' && fault === undefined)
    const error = isInterrupted ? undefined : fault?.message.slice(0, errorCharacters).toWellFormed()
    tries = [...tries.slice(0, -1), { ...last, endedMs: atMs, error }]
  }
  if (status === 'running' && attempts > 0) tries = [...tries.slice(1 - triesKept), { startedMs: atMs }]
  return { ...step, startedMs: previous?.startedMs ?? atMs, tries }
}

export function isOpen({ status }: WorkflowStep): boolean {
  return status === 'running' || status === 'waiting'
}

export function isActive({ status }: Pick<History, 'status'>): boolean {
  return status === 'running' || status === 'compensating'
}

export function hasEnded(history: Pick<History, 'status'>): boolean {
  return history.status !== 'new' && !isActive(history)
}

function cancelSteps({ steps }: History, matches: (step: StepRecord) => boolean): void {
  for (const step of steps.values()) {
    const blocked = step.blocked === 'unrecorded' ? step.blocked : undefined
    if (matches(step)) steps.set(step.key, { ...step, status: 'cancelled', dueMs: undefined, blocked })
  }
}

/** Code that has corrected the name of a step's message need not reach the misspelt step. */
export function wasNeverDelivered({ attempts, undelivered }: StepRecord): boolean {
  return undelivered === attempts
}
