// One pipeline: it keeps the versions and checkpoints, and starts its runs one at a time.
import { randomUUID } from 'node:crypto'
import { appSettings, defineActor, Fault } from 'troupe'
import { lineageOf } from '../definition/lineage.ts'
import { nextScheduled } from '../definition/parse.ts'
import { resolveParams } from '../definition/variables.ts'
import { findAnomalies, findLosses } from './anomalies.ts'
import { latestDue, skippedWarnings } from './catch-up.ts'
import { initialState, isFinished, pipelineEvents } from './pipeline-state.ts'
import { mailReaders, recipientQueue, reportRun, resultQueue } from './report.ts'
import { withEarlierTimes } from './freshness.ts'
import { lastSuccessOf, newerWriterOf } from './run-order.ts'
import { runActor } from './run-actor.ts'
import type { RefOf, Self } from 'troupe'
import type { Params, Pipeline } from '../definition/pipeline.ts'
import type { PipelinesConfig } from '../execution/environment.ts'
import type { Verification } from '../verification/verify.ts'
import type { PipelineState, RunSummary, Settings, Version } from './pipeline-state.ts'
import type { Payloads } from './payloads.ts'
import type { RunResult } from './run-state.ts'

/** Runs that wait in one pipeline, and so the length of a backfill. */
export const queuedRunsMax = 1000
/** Finished runs in the history of one pipeline. */
export const runHistoryMax = 500

/** Runs of one pipeline that keep the result of their verification. */
const verificationsMax = 10

type PipelineSelf = Self<PipelineState, Payloads<typeof pipelineEvents>>
type Current = NonNullable<PipelineState['current']>

interface SaveRequest extends Current, Pick<Version, 'text' | 'author' | 'message'> {
  /** The save fails unless this is the latest version; 0 for a new pipeline. */
  readonly baseVersion?: number | undefined
}

export interface TriggerRequest extends Pick<
  RunSummary,
  'trigger' | 'caller' | 'requestId' | 'skippedFromMs'
> {
  readonly params?: unknown
  /** One run for each logical time. Default: now. */
  readonly times?: readonly number[] | undefined
}

export type PipelineInfo = Omit<PipelineState, 'versions' | 'current'> &
  Current & { readonly version: number }

export const pipelineActor = defineActor('pipeline', {
  state: initialState,
  events: pipelineEvents,
  snapshots: { deletesEvents: true },
  on: {
    /** Saving the latest text again adds no version. */
    async save(
      self: PipelineSelf,
      { pipeline, incremental, baseVersion, isStrict: startsStrict, ...details }: SaveRequest,
    ): Promise<number> {
      const { state } = self
      if (state.current !== undefined) requireLive(state)
      const { version: latest = 0, text } = state.versions.at(-1) ?? {}
      if (text === details.text) return latest
      if (baseVersion !== undefined && baseVersion !== latest) {
        throw new Fault('version-conflict', `"${state.name}" is at version ${latest}, not ${baseVersion}`, {
          hint: 'Load the latest version and repeat your change, or use another name.',
        })
      }
      if (state.partlyLoaded !== undefined) checkSinkNames(state, pipeline)
      const isSameSchedule =
        JSON.stringify(pipeline.schedule) === JSON.stringify(state.current?.pipeline.schedule)
      const nextMs = isSameSchedule
        ? state.nextMs
        : setTimer(self, { ...state, current: { pipeline, incremental } })
      const version = { ...details, version: latest + 1, savedMs: self.now() }
      const isStrict = state.current === undefined ? startsStrict : state.current.isStrict
      const current = { pipeline, incremental, ...(isStrict === true && { isStrict }) }
      await self.persistAll([
        ['saved', { id: state.id || randomUUID(), current, version }],
        ['changed', { nextMs }],
      ])
      return version.version
    },

    async configure(
      self: PipelineSelf,
      settings: Partial<
        Pick<
          Settings,
          'isDeleted' | 'isPaused' | 'webhookHash' | 'recipients' | 'resultRecipients' | 'origin'
        >
      >,
    ): Promise<void> {
      requireSaved(self.state)
      if (settings.recipients)
        recipientQueue(self, self.state).tell('address', settings.recipients, { reliable: true })
      if (settings.resultRecipients)
        resultQueue(self, self.state).tell('address', settings.resultRecipients, { reliable: true })
      if (settings.isDeleted === true) {
        for (const run of self.state.runs.toReversed()) await cancel(self, run.number)
      }
      await self.persist('changed', { ...settings, nextMs: setTimer(self, { ...self.state, ...settings }) })
    },

    /** The next run reads every source from its beginning. */
    async reset(self: PipelineSelf): Promise<void> {
      requireSaved(self.state)
      if (!self.state.runs.every(isFinished))
        throw conflict('The pipeline has unfinished runs', 'Pause it, and wait or cancel them.')
      await self.persist('changed', { checkpoints: {}, partlyLoaded: undefined })
    },

    trigger,
    async due(self: PipelineSelf): Promise<void> {
      const { nextMs, current, runs } = self.state
      if (nextMs === undefined || current === undefined) return
      const catchUp = current.pipeline.schedule?.catchUp ?? 'once'
      const queued = runs.filter(({ status }) => status === 'queued')
      // The timer is renewed with the first write, so a crash between the writes repeats this handler.
      self.after(1000, 'due', undefined, { durable: true })
      if (queued.length >= queuedRunsMax) return
      const { pipeline } = current
      const logicalMs = catchUp === 'each' ? nextMs : latestDue(pipeline, nextMs, self.now())
      const isMissed = catchUp === 'skip' && self.now() - logicalMs > 60_000
      // A scheduled run that has never started takes the later time.
      const waiting =
        catchUp === 'each' || self.state.partlyLoaded !== undefined
          ? undefined
          : queued.find((run) => run.trigger === 'schedule' && run.runId === undefined)
      const skippedFromMs = waiting?.skippedFromMs ?? waiting?.logicalMs ?? self.state.skippedFromMs ?? nextMs
      const run = { requestId: `schedule:${logicalMs}`, skippedFromMs }
      if (isMissed) self.log.warn('Skipped a scheduled run that was missed', { scheduledMs: logicalMs })
      else if (waiting !== undefined)
        await self.persist('runChanged', { ...run, number: waiting.number, logicalMs })
      else await trigger(self, { ...run, trigger: 'schedule', caller: 'schedule', times: [logicalMs] })
      await self.persist('changed', {
        nextMs: setTimer(self, self.state, logicalMs),
        skippedFromMs: isMissed ? skippedFromMs : undefined,
      })
    },

    async rerun(self: PipelineSelf, request: number | { number: number; accepts: true }): Promise<void> {
      const { number, accepts } = typeof request === 'number' ? { number: request, accepts: false } : request
      const { pipeline, incremental } = requireLive(self.state)
      const run = requireRun(self.state, number)
      if (!isFinished(run)) return
      const isSuperseded =
        incremental.length > 0 &&
        self.state.runs.some(
          (each) => each.runId !== undefined && (each.startedMs ?? 0) > (run.startedMs ?? Infinity),
        )
      if (run.status === 'succeeded') throw conflict(`Run ${number} has succeeded`, 'Start a new run.')
      if (run.isExpired === true)
        throw conflict(`The stored rows of run ${number} have expired`, 'Start a new run.')
      if (isSuperseded) throw conflict(`A later run has read the rows of run ${number}`, 'Start a new run.')
      if (accepts && run.fault?.code !== 'rows-missing')
        throw conflict(`Run ${number} has not stopped for a decision`, 'Rerun it without --accept.')
      const newer = newerWriterOf(run, self.state.runs, pipeline)
      if (newer !== undefined)
        throw conflict(`Run ${newer.number} has a newer result than run ${number}`, 'Start a new run.')
      await requeue(self, number, accepts)
    },
    cancel,

    async finished(
      self: PipelineSelf,
      { alerts = [], losses = [], newTargets = [], results = [], ...reported }: RunResult,
    ): Promise<void> {
      const last = lastSuccessOf(self.state.runs)
      const result = {
        ...reported,
        ...(reported.changes && { changes: withEarlierTimes(reported.changes, last) }),
      }
      const run = { ...requireRun(self.state, result.number), ...result, endedMs: self.now() }
      const anomalies = [
        ...losses,
        ...findLosses(run, self.state.runs, newTargets),
        ...alerts.filter((alert) => !losses.includes(alert)),
        ...findAnomalies(run, self.state.runs),
      ]
      reportRun(self, self.state, { ...run, anomalies })
      mailReaders(self, self.state, run, results)
      dispatchSoon(self)
      const warnings = [
        ...skippedWarnings(requireSaved(self.state).pipeline, run),
        ...(result.warnings ?? []),
      ]
      await self.persist('finished', { ...result, warnings, endedMs: run.endedMs, anomalies })
      await expireRuns(self)
    },
    dispatch,
    async verified(self: PipelineSelf, verification: Verification): Promise<void> {
      const older = self.state.runs
        .filter((run) => run.verification !== undefined)
        .slice(0, 1 - verificationsMax)
      for (const { number } of older) await self.persist('runChanged', { number, verification: undefined })
      await self.persist('runChanged', { number: verification.run, verification })
    },

    /** With the latest runs. */
    info({ state }: PipelineSelf, runs: number): PipelineInfo {
      const { versions, current: _, ...rest } = state
      return {
        ...rest,
        ...requireSaved(state),
        version: versions.at(-1)?.version ?? 0,
        runs: state.runs.toReversed().slice(0, runs),
      }
    },
    versions({ state }: PipelineSelf): readonly Version[] {
      requireSaved(state)
      return state.versions
    },
    /** Default: the latest run. */
    run: ({ state }: PipelineSelf, number: number | undefined): RunSummary =>
      requireRun(state, number ?? state.lastNumber),
  },
})

/** A sink recognizes the rows that it has committed by the names of the run and the task. */
function checkSinkNames({ current, partlyLoaded }: PipelineState, next: Pipeline): void {
  const before = current === undefined ? [] : lineageOf(current.pipeline)
  for (const { task, target } of lineageOf(next)) {
    const former = before.find((flow) => flow.target === target && !Object.hasOwn(next.tasks, flow.task))
    if (former === undefined || before.some((flow) => flow.task === task)) continue
    throw conflict(
      `Cannot rename "${former.task}" to "${task}": run ${partlyLoaded} has loaded part of its rows, and would write them again`,
      'Keep the name until that run has succeeded.',
    )
  }
}

/** Returns the numbers of the runs. */
async function trigger(
  self: PipelineSelf,
  { times = [self.now()], params = {}, ...request }: TriggerRequest,
): Promise<number[]> {
  const { runs, lastNumber, partlyLoaded } = self.state
  const { pipeline, incremental } = requireLive(self.state)
  resolveParams(pipeline, params)
  const repeated = runs.filter(({ requestId }) => requestId !== undefined && requestId === request.requestId)
  if (repeated.length > 0) return repeated.map(({ number }) => number)
  if (request.trigger === 'backfill' && incremental.length > 0) {
    throw conflict(
      `Cannot backfill: "${incremental[0]}" is incremental`,
      'Use "pipeline reset" to read everything again.',
    )
  }
  if (partlyLoaded !== undefined) {
    if (isFinished(requireRun(self.state, partlyLoaded))) await requeue(self, partlyLoaded)
    return [partlyLoaded]
  }
  if (runs.filter(({ status }) => status === 'queued').length + times.length > queuedRunsMax) {
    throw new Fault('queue-full', `A pipeline can have ${queuedRunsMax} waiting runs`, {
      hint: 'Wait, or cancel runs.',
    })
  }
  const added = Array.from(times, (logicalMs, index): RunSummary => ({
    ...request,
    number: lastNumber + 1 + index,
    status: 'queued',
    params: params as Params,
    logicalMs,
  }))
  dispatchSoon(self)
  await self.persist('queued', added)
  return added.map(({ number }) => number)
}

async function requeue(self: PipelineSelf, number: number, accepts = false): Promise<void> {
  dispatchSoon(self)
  // An acceptance applies to one rerun.
  const acceptance = accepts === (requireRun(self.state, number).accepts ?? false) ? {} : { accepts }
  await self.persist('runChanged', {
    number,
    status: 'queued',
    endedMs: undefined,
    fault: undefined,
    ...acceptance,
  })
}

/** The timer commits with the handler's next write, so a crash cannot leave a run waiting. */
function dispatchSoon(self: PipelineSelf): void {
  self.after(0, 'dispatch', undefined, { durable: true })
}

async function dispatch(self: PipelineSelf): Promise<void> {
  const { project, name, id, runs, checkpoints, versions, partlyLoaded } = self.state
  const run = runs.find(({ status, number }) => status === 'queued' && (partlyLoaded ?? number) === number)
  if (run === undefined || runs.some(({ status }) => status === 'running')) return
  const current = requireSaved(self.state)
  const { number, logicalMs, runId = `runs/${project}/${name}/${number}-${randomUUID()}` } = run
  const params = { ...current.pipeline.params, ...run.params }
  const job = {
    ...current,
    project,
    pipelineId: id,
    runId,
    number,
    params,
    logicalMs,
    startedMs: self.now(),
    checkpoints,
    ...(run.accepts === true && { accepts: true }),
    ...((self.state.resultRecipients?.length ?? 0) > 0 && { mailsResults: true }),
    owner: self.ref,
  }
  runRef(self, number).tell('start', job, { reliable: true })
  const version = versions.at(-1)?.version ?? 0
  await self.persist('runChanged', { number, status: 'running', runId, version, startedMs: self.now() })
}

async function cancel(self: PipelineSelf, number: number): Promise<void> {
  const { status } = requireRun(self.state, number)
  if (status === 'running') runRef(self, number).tell('cancel', undefined, { reliable: true })
  else if (status === 'queued')
    await self.persist('runChanged', { number, status: 'cancelled', endedMs: self.now() })
}

async function expireRuns(self: PipelineSelf): Promise<void> {
  const { artifactRuns } = appSettings<PipelinesConfig>(self, 'pipelines').config
  const finished = self.state.runs.filter((run) => isFinished(run) && run.number !== self.state.partlyLoaded)
  const stored = finished.filter(({ runId, isExpired }) => runId !== undefined && isExpired !== true)
  const forgotten = finished.slice(0, -runHistoryMax)
  // Failed runs are counted apart, so that the successes of a backfill do not prevent their rerun.
  const groups = [...Map.groupBy(stored, ({ status }) => status === 'succeeded').values()]
  const surplus = new Set([...forgotten, ...groups.flatMap((group) => group.slice(0, -artifactRuns))])
  for (const { number, status } of stored.filter((run) => surplus.has(run))) {
    const keepsRejected = status === 'succeeded'
    runRef(self, number).tell('removeArtifacts', { keepsRejected }, { reliable: true })
    await self.persist('runChanged', { number, isExpired: true })
  }
  for (const { number, runId, rowsRejected = 0 } of forgotten) {
    if (rowsRejected > 0) runRef(self, number).tell('removeArtifacts', undefined, { reliable: true })
    if (runId !== undefined) runRef(self, number).tell('expire', undefined, { reliable: true })
    await self.persist('forgotten', number)
  }
}

/** Returns the time of the next scheduled run. Schedules need a server. */
function setTimer(
  self: PipelineSelf,
  { current, isPaused, isDeleted }: PipelineState,
  afterMs = self.now(),
): number | undefined {
  const isLocal = appSettings<PipelinesConfig>(self, 'pipelines').config.localFolder !== undefined
  const nextMs =
    current === undefined || isPaused || isDeleted || isLocal
      ? undefined
      : nextScheduled(current.pipeline, afterMs)
  if (nextMs === undefined) self.cancel('due')
  else self.after(Math.max(0, nextMs - self.now()), 'due', undefined, { durable: true })
  return nextMs
}

function runRef(self: PipelineSelf, number: number): RefOf<typeof runActor> {
  return self.entity(runActor, `${self.state.project}.${self.state.name}.${number}`)
}

function requireSaved({ current, project, name }: PipelineState): Current {
  if (current !== undefined) return current
  throw new Fault('pipeline-unknown', `There is no pipeline "${name}" in the project "${project}"`, {
    hint: 'Add it with "pipeline save" or, without a server, run its file first.',
  })
}

function requireLive(state: PipelineState): Current {
  if (!state.isDeleted) return requireSaved(state)
  throw new Fault('pipeline-deleted', `The pipeline "${state.name}" is deleted`, {
    hint: 'Bring it back with "pipeline restore".',
    details: { status: 409 },
  })
}

function requireRun(state: PipelineState, number: number): RunSummary {
  requireSaved(state)
  const run = state.runs.find((each) => each.number === number)
  if (run !== undefined) return run
  throw new Fault(
    'run-unknown',
    `The pipeline "${state.name}" has no ${number === 0 ? 'runs' : `run ${number}`}`,
    { hint: 'See "pipeline runs".' },
  )
}

function conflict(message: string, hint: string): Fault {
  return new Fault('run-conflict', message, { hint })
}
