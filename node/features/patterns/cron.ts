// Durable cron: an entity per schedule, driven by one durable timer.
import { isBug } from '../../../runtime/faults/app-faults.ts'
import { checkRetry, retryDelayMs } from './retry.ts'
import { cronInvalid, nextCronTime } from './cron-time.ts'
import { payloadDigest } from '../../../runtime/durable/keys/digest.ts'
import { callNode } from '../../../runtime/handlers/node-calls.ts'
import { copyData } from '../../../runtime/base/copy-data.ts'
import { defineActor } from '../../../runtime/definitions/definition.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { reportsBug } from '../../../runtime/handlers/failure-kind.ts'
import { stuckFaultOf } from '../../../runtime/durable/reliable/stuck-work.ts'
import { isOutage } from '../../../runtime/protocol/outage.ts'
import { localRef } from '../../../runtime/messaging/ref.ts'
import { brokenRetryMs, codeIdOf } from './code-id.ts'
import { formatLevels, requireFormatLevel } from '../../../runtime/contracts/format-level.ts'
import type { StuckFault, StuckRequest } from '../../../runtime/contracts/stuck.ts'
import type { CatchUp } from '../../../runtime/contracts/commit.ts'
import type { CronSchedule } from './cron-time.ts'
import type { Definition, Self } from '../../../runtime/definitions/actor.ts'
import type { FaultRecord } from '../../../runtime/faults/fault.ts'
import type { RetryPolicy } from './retry.ts'

/** How late a cron run may start under `catchUp: 'skip'`. */
export const cronLateMsMax = 60_000

/** How soon a declared schedule that is due looks again for a release that declares it. */
const declarationRecheckMs = 30_000

const cronDefinitions = new WeakSet<object>()
/** The incarnations whose `run` is under way. */
const running = new WeakSet<object>()

export interface CronJob<P = unknown> extends CronSchedule {
  readonly payload?: P
  /**
   * After downtime: run `once` for all missed times (default), run `each`, or `skip` those that are over a minute late.
   */
  readonly catchUp?: CatchUp
}

export interface CronRun<P = unknown> {
  /** The entity key. With `scheduledMs` it identifies the run across retries. */
  readonly key: string
  readonly scheduledMs: number
  /** Counted from 1. */
  readonly attempt: number
  readonly payload: P
}

export interface CronSpec<P> {
  /** Runs at least once per occurrence. Runs of one key never overlap. */
  run(self: Omit<Self, 'state' | 'save' | 'persist' | 'persistAll' | 'forget'>, run: CronRun<P>): unknown
  readonly retry?: RetryPolicy
}

/** The app that sets a schedule at each start: in its `schedules`, or in its function `start`. */
export interface CronOrigin {
  readonly kind: 'declared' | 'start'
  readonly app: string
}

export interface CronStatus<P = unknown> {
  readonly key: string
  readonly origin?: CronOrigin | undefined
  readonly isPaused?: boolean | undefined
  readonly job?: CronJob<P> | undefined
  readonly nextMs?: number | undefined
  /** The scheduled time of the last successful run. */
  readonly lastMs?: number
  /** Failed attempts for `nextMs`. */
  readonly attempts: number
  /** Occurrences that succeeded, and that failed every attempt. */
  readonly runs: number
  readonly failures: number
  readonly lastFault?: FaultRecord
  /** The occurrence `nextMs` has failed. It waits for another load of the code or, if its error may pass, until `retryMs`. */
  readonly stuck?: { readonly codeId: string; readonly fault: StuckFault; readonly retryMs?: number }
}

type CronSelf<P> = Self<CronStatus<P>>

export interface CronHandlers<P> {
  /** Sets the schedule. Repeating the pattern and time zone keeps the pending run, so call it at every start. */
  schedule(self: CronSelf<P>, job: CronJob<P>): Promise<CronStatus<P>>
  cancel(self: CronSelf<P>): Promise<CronStatus<P>>
  status(self: CronSelf<P>): CronStatus<P>
  /** Runs the job once, now, and leaves its schedule as it is. */
  run(self: CronSelf<P>): CronStatus<P>
  /** Skips all occurrences until `resume`, also if the schedule is set again. */
  pause(self: CronSelf<P>): Promise<CronStatus<P>>
  resume(self: CronSelf<P>): Promise<CronStatus<P>>
}

/**
 * Defines an entity type whose entities each run a function on their own schedule, across restarts and failover.
 * @throws {Fault} `definition-invalid` `cron-invalid` `retry-invalid`
 */
export function defineCron<P = unknown, N extends string = string>(
  name: N,
  spec: CronSpec<P>,
): Definition<[key: string], CronStatus<P>, CronHandlers<P>, unknown, unknown, N> {
  if (typeof spec?.run !== 'function') throw cronInvalid(`"${name}" has no run function`)
  checkRetry(name, spec.retry)
  const definition = defineActor(name, {
    durable: 'state',
    state: (key: string): CronStatus<P> => ({ key, attempts: 0, runs: 0, failures: 0 }),
    index: ({ job, nextMs, lastMs, runs, failures, attempts, lastFault, origin, isPaused = false }) =>
      job && {
        isPaused,
        setBy: origin === undefined ? null : `${origin.kind} ${origin.app}`,
        pattern: job.pattern,
        timeZone: job.timeZone ?? null,
        nextAt: nextMs === undefined ? null : new Date(nextMs),
        lastAt: lastMs === undefined ? null : new Date(lastMs),
        runs,
        failures,
        attempts,
        lastError: lastFault?.message ?? null,
      },
    readOnly: ['status'],
    internal: ['resolveStuck', 'setOrigin', 'runOnce'],
    answersAhead: (self: CronSelf<P>, message, job) =>
      message === 'schedule' && repeatsRunningJob(self, job as CronJob<P>) ? 'status' : undefined,
    on: {
      schedule: schedule<P>,
      cancel: cancel<P>,
      status: (self: CronSelf<P>) => self.state,
      async due(self: CronSelf<P>) {
        // Its app may not have started yet. If it has, and no longer declares the schedule, it is about to cancel it.
        if (self.state.origin?.kind === 'declared' && (await isDeclared(self)) !== true) {
          self.after(declarationRecheckMs, 'due', undefined, { durable: true })
          return
        }
        if (keepsWaiting(self, spec)) return
        running.add(self)
        await runDue(self, spec).finally(() => running.delete(self))
      },
      resolveStuck: resolveStuck<P>,
      run(self: CronSelf<P>) {
        requireJob(self, 'run')
        self.after(0, 'runOnce', self.now(), { durable: true })
        return self.state
      },
      runOnce: (self: CronSelf<P>, scheduledMs: number) => runOnce(self, spec, scheduledMs),
      pause: (self: CronSelf<P>) => setPaused(self, true),
      resume: (self: CronSelf<P>) => setPaused(self, false),
      async setOrigin(self: CronSelf<P>, origin: CronOrigin) {
        if (self.state.job === undefined || payloadDigest(origin) === payloadDigest(self.state.origin)) return
        self.state = { ...self.state, origin }
        await self.save()
      },
    },
  })
  cronDefinitions.add(definition)
  return definition
}

export function isCron(definition: object): boolean {
  return cronDefinitions.has(definition)
}

async function schedule<P>(self: CronSelf<P>, job: CronJob<P>): Promise<CronStatus<P>> {
  const nextMs = nextCronTime(job, self.now())
  if (nextMs === undefined) throw cronInvalid(`"${job.pattern}" has no future occurrence`)
  if (!['once', 'each', 'skip'].includes(job.catchUp ?? 'once'))
    throw cronInvalid('catchUp is not once, each or skip')
  const previous = self.state.job
  if (previous?.pattern !== job.pattern || (previous.timeZone ?? 'UTC') !== (job.timeZone ?? 'UTC'))
    setNext(self, nextMs)
  if (self.state.origin?.kind === 'declared') await confirmDeclaration(self)
  // If the state had the caller's object, a later change of that object would look stored.
  self.state = { ...self.state, job: copyData(job) }
  await self.save()
  return self.state
}

/** Undefined if a node cannot be asked. */
async function isDeclared<P>({ state, path, ref }: CronSelf<P>): Promise<boolean | undefined> {
  const request = { type: 'is-declared', app: state.origin?.app ?? '', path } as const
  return (await callNode(localRef(ref).host, request).catch(() => undefined)) as boolean | undefined
}

/** A declared schedule is set again: by its app, which an overdue occurrence may have waited for, or by other code. */
async function confirmDeclaration<P>(self: CronSelf<P>): Promise<void> {
  const { origin: _, ...state } = self.state
  if ((await isDeclared(self)) === false) self.state = state
  if (state.attempts === 0 && (state.nextMs ?? Infinity) <= self.now()) setNext(self, state.nextMs)
}

/** An app repeats its schedules at each start, which must not wait for an overdue job. */
function repeatsRunningJob<P>(self: CronSelf<P>, job: CronJob<P>): boolean {
  const stored = self.state.job
  if (stored === undefined || !running.has(self)) return false
  const digestOf = ({ pattern, timeZone = 'UTC', payload, catchUp = 'once' }: CronJob<P>): string =>
    payloadDigest([pattern, timeZone, payload, catchUp])
  try {
    return digestOf(job) === digestOf(stored) && nextCronTime(job, self.now()) !== undefined
  } catch {
    // `schedule` reports what is wrong with it.
    return false
  }
}

async function cancel<P>(self: CronSelf<P>): Promise<CronStatus<P>> {
  setNext(self, undefined)
  const { origin: _, isPaused: __, ...state } = self.state
  self.state = { ...state, job: undefined }
  await self.save()
  return self.state
}

/** @throws {Fault} `cron-invalid` `cluster-unfinalized` */
function requireJob<P>(self: CronSelf<P>, attempt: string): CronJob<P> {
  requireFormatLevel(self.node, formatLevels.managedSchedules, `${attempt} a schedule`)
  if (self.state.job === undefined) throw cronInvalid(`"${self.path}" has no schedule`)
  return self.state.job
}

async function setPaused<P>(self: CronSelf<P>, isPaused: boolean): Promise<CronStatus<P>> {
  const job = requireJob(self, isPaused ? 'pause' : 'resume')
  if (isPaused === (self.state.isPaused ?? false)) return self.state
  self.state = { ...self.state, isPaused }
  setNext(self, nextCronTime(job, self.now()))
  await self.save()
  return self.state
}

/** An operator has asked for this run, and can ask again, so it has one attempt. */
async function runOnce<P>(self: CronSelf<P>, spec: CronSpec<P>, scheduledMs: number): Promise<void> {
  const { key, job, runs, failures } = self.state
  if (job === undefined) return
  try {
    await spec.run(self, { key, scheduledMs, attempt: 1, payload: job.payload as P })
    self.state = { ...self.state, runs: runs + 1, lastMs: scheduledMs }
  } catch (error) {
    const fault = Fault.wrap(error, 'cron-failed', `Cannot run "${self.path}"`)
    self.log.error(fault.message, { scheduledMs })
    self.state = { ...self.state, failures: failures + 1, lastFault: fault.toJSON() }
  }
  await self.save()
}

/** The state is saved with the timer change when the handler ends, so a crash repeats the run. */
async function runDue<P>(self: CronSelf<P>, spec: CronSpec<P>): Promise<void> {
  const { key, job, nextMs: scheduledMs, attempts, runs, failures, stuck } = self.state
  if (job === undefined || scheduledMs === undefined) return
  if (job.catchUp === 'skip' && attempts === 0 && self.now() - scheduledMs > cronLateMsMax) {
    self.log.warn('Skipped missed cron runs', { scheduledMs })
    setNext(self, nextCronTime(job, self.now() - cronLateMsMax))
    return
  }
  const attempt = attempts + 1
  try {
    await spec.run(self, { key, scheduledMs, attempt, payload: job.payload as P })
    self.state = { ...self.state, runs: runs + 1, lastMs: scheduledMs }
  } catch (error) {
    const fault = Fault.wrap(error, 'cron-failed', `Cannot run "${self.path}"`)
    const delayMs = retryDelayMs(spec.retry, attempt, fault)
    self.log[delayMs === undefined ? 'error' : 'warn'](fault.message, { scheduledMs, attempt })
    self.state = { ...self.state, attempts: attempt, lastFault: fault.toJSON() }
    if (delayMs !== undefined) {
      self.after(delayMs, 'due', undefined, { durable: true })
      return
    }
    if (stuck === undefined) self.state = { ...self.state, failures: failures + 1 }
    const needsFix = isBug(error) || reportsBug(fault)
    if (needsFix || !Fault.is(error) || isOutage(error)) {
      const retry = needsFix ? undefined : { retryMs: self.now() + brokenRetryMs }
      const codeId = codeIdOf(spec, localRef(self.ref).host)
      self.state = { ...self.state, stuck: { codeId, fault: stuckFaultOf(fault), ...retry } }
      if (!keepsWaiting(self, spec)) setNext(self, self.state.nextMs)
      return
    }
  }
  setNext(self, nextCronTime(job, job.catchUp === 'each' ? scheduledMs : Math.max(scheduledMs, self.now())))
}

/** A stuck occurrence waits for newly loaded code or its next retry, unless the next occurrence supersedes it. */
function keepsWaiting<P>(self: CronSelf<P>, spec: CronSpec<P>): boolean {
  const { job, nextMs, stuck } = self.state
  if (stuck === undefined || job === undefined || nextMs === undefined) return false
  const { host, runningCell: cell } = localRef(self.ref)
  const laterMs = job.catchUp === 'each' ? Infinity : (nextCronTime(job, nextMs) ?? Infinity)
  if (laterMs <= self.now()) setNext(self, laterMs)
  else if (stuck.codeId !== codeIdOf(spec, host)) clearStuck(self)
  // It stays listed during this one attempt.
  else if ((stuck.retryMs ?? Infinity) <= self.now()) return false
  else {
    const dueMs = Math.min(stuck.retryMs ?? self.now() + brokenRetryMs, laterMs)
    self.after(Math.max(0, dueMs - self.now()), 'due', undefined, {
      durable: true,
    })
    cell?.extras.durable?.stuck.add({
      kind: 'cron',
      key: '',
      number: nextMs,
      name: 'run',
      fault: stuck.fault,
    })
  }
  return self.state.stuck !== undefined
}

/** Applies an operator's request, and returns whether that occurrence was still stuck. */
function resolveStuck<P>(self: CronSelf<P>, request: StuckRequest): boolean {
  const { job, nextMs, stuck } = self.state
  if (stuck === undefined || job === undefined || nextMs === undefined) return false
  if (request.action === 'retry') {
    clearStuck(self)
    self.after(0, 'due', undefined, { durable: true })
  } else if (request.item.number === nextMs) setNext(self, nextCronTime(job, nextMs))
  return self.state.stuck === undefined
}

function clearStuck<P>(self: CronSelf<P>): void {
  const { stuck, ...state } = self.state
  if (stuck === undefined) return
  // The occurrence gets its retries again. One attempt still counts, so that `skip` does not take it for missed.
  self.state = { ...state, attempts: 1 }
  localRef(self.ref).runningCell?.extras.durable?.stuck.remove('cron', '')
}

function setNext<P>(self: CronSelf<P>, wantedMs: number | undefined): void {
  const nextMs = self.state.isPaused === true ? undefined : wantedMs
  clearStuck(self)
  if (nextMs === undefined) self.cancel('due')
  else self.after(Math.max(0, nextMs - self.now()), 'due', undefined, { durable: true })
  self.state = { ...self.state, nextMs, attempts: 0 }
}
