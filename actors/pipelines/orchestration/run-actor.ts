// One run of a pipeline. It journals every change of a task before acting on it, and resumes after recovery.
import { appSettings, defineActor } from 'troupe'
import { messageOf } from '../data/libraries.ts'
import { consumersOf, cursorOf, sourcesOf } from '../definition/graph.ts'
import { variablesOf } from '../definition/variables.ts'
import { resumeSource, settleSource, timeoutOf } from '../execution/attempt.ts'
import { formerCheckpoints } from '../execution/checkpoint.ts'
import { actorEnvironment, groupIdOf, taskIdOf } from '../execution/environment.ts'
import { resolveEndpoint } from '../execution/endpoint.ts'
import { acceptUploads, hasReplacedFiles } from '../storage/replaced-files.ts'
import { exportEvents, taskEvents } from './export-actor.ts'
import { afterProgress, initialTasks, isActive, resultOf, schedule, withLog } from './run-state.ts'
import { endSpan } from './spans.ts'
import { taskActor } from './task-actor.ts'
import { hasEmptied } from '../execution/baseline.ts'
import type { Self, TaskDone, TaskFailed } from 'troupe'
import type { TaskJob } from '../execution/attempt.ts'
import type { PipelinesConfig } from '../execution/environment.ts'
import type { Payloads } from './payloads.ts'
import type { RunJob, Tasks, TaskState } from './run-state.ts'
import type { Progress } from './task-actor.ts'

/** Shorter than an ask's timeout, because the run answers nothing meanwhile. */
const resumeMs = 3_000

export interface RunState {
  job: RunJob | undefined
  tasks: Tasks
  isRunning: boolean
  isCancelled: boolean
}

const events = {
  started(state: RunState, { job, tasks }: { job: RunJob; tasks: Tasks }): void {
    Object.assign(state, { job, tasks, isRunning: true, isCancelled: false })
  },
  tasksChanged(state: RunState, changes: Tasks): void {
    state.tasks = { ...state.tasks, ...changes }
  },
  cancelled(state: RunState): void {
    state.isCancelled = true
  },
  ended(state: RunState): void {
    state.isRunning = false
  },
}

type RunSelf = Self<RunState, Payloads<typeof events>>

export const runActor = defineActor('pipeline-run', {
  state: (_key: string): RunState => ({ job: undefined, tasks: {}, isRunning: false, isCancelled: false }),
  events,
  started(self: RunSelf): void {
    if (self.state.isRunning) self.after(0, 'resume')
  },
  on: {
    /** Also reruns. */
    async start(self: RunSelf, job: RunJob): Promise<void> {
      // The durable timer activates this entity after a restart or failover.
      self.every(2000, 'wake', undefined, { durable: true })
      await self.persist('started', { job, tasks: initialTasks(job, self.state.job, self.state.tasks) })
      await resumeSources(self, job)
      await advance(self)
    },
    wake: (): void => undefined,
    resume,
    advance: (self: RunSelf): Promise<void> => advance(self),
    async cancel(self: RunSelf): Promise<void> {
      if (!self.state.isRunning) return
      await self.persist('cancelled')
      await resume(self)
    },

    poll: (self: RunSelf, name: string): void => poll(self, name),
    async polled(self: RunSelf, { value, context: name }: TaskDone<Progress | null, string>): Promise<void> {
      const { job, tasks } = self.state
      const before = tasks[name]
      if (job === undefined || before?.status !== 'running') return
      const task = afterProgress(job.pipeline, name, before, value, self.now())
      if (task.status !== 'running') {
        const error = task.status === 'succeeded' ? undefined : (task.fault?.code ?? task.status)
        endSpan(self, job, { task: name, startedMs: before.startedMs, error })
        return advance(self, { [name]: task })
      }
      if (task.node !== before.node || task.logged !== before.logged || task.waitingFor !== before.waitingFor)
        await self.persist('tasksChanged', { [name]: task })
      poll(self, name)
    },
    pollFailed(self: RunSelf, { fault, context: name }: TaskFailed<string>): void {
      self.log.warn(`Cannot reach the task "${name}"; retrying: ${fault.message}`)
      self.after(1000, 'poll', name, { key: `repoll:${name}` })
    },

    async confirmed(
      self: RunSelf,
      { value: problems }: TaskDone<[name: string, message: string][]>,
    ): Promise<void> {
      for (const [name, message] of problems) {
        const task = self.state.tasks[name]
        if (task) await self.persist('tasksChanged', { [name]: withLog(task, { atMs: self.now(), message }) })
      }
      await end(self)
    },

    async removeArtifacts(self: RunSelf, options: { keepsRejected: boolean } | undefined): Promise<void> {
      const { job, tasks } = self.state
      if (job === undefined) return
      // An incremental source does not return a row twice, so a rejected row has no other copy.
      const keepsRejected = options?.keepsRejected === true && job.incremental.length > 0
      const kept = keepsRejected ? Object.values(tasks).flatMap(({ rejected }) => rejected?.key ?? []) : []
      try {
        const store = await actorEnvironment(self, job.project).store()
        const keys = kept.length === 0 ? [`${job.runId}/`] : await store.list(job.runId)
        for (const key of keys) if (!kept.includes(key)) await store.remove(key)
      } catch (error) {
        self.log.warn(`Cannot remove the stored rows; retrying: ${messageOf(error)}`)
        self.after(600_000, 'removeArtifacts', options, { durable: true })
      }
    },
    // The history is deleted outside the reliable message, whose receipt is a record too.
    expire: (self: RunSelf): void => self.after(1000, 'forget'),
    forget: (self: RunSelf): Promise<void> => self.forget(),
    status: ({
      state,
    }: RunSelf): { pipeline: RunJob['pipeline'] | undefined; tasks: Tasks; isIncremental: boolean } => ({
      isIncremental: (state.job?.incremental.length ?? 0) > 0,
      pipeline: state.job?.pipeline,
      tasks: state.tasks,
    }),
  },
})

function isInspecting(self: RunSelf): boolean {
  return appSettings<PipelinesConfig>(self, 'pipelines').config.isInspecting === true
}

async function resume(self: RunSelf): Promise<void> {
  for (const name of Object.keys(self.state.tasks)) poll(self, name)
  await advance(self)
}

/** Records the end of a task and the start of its successors in one write. */
async function advance(self: RunSelf, ended: Tasks = {}): Promise<void> {
  const { job, isRunning, isCancelled } = self.state
  if (job === undefined || !isRunning || isInspecting(self)) return
  const nowMs = self.now()
  const changes = {
    ...ended,
    ...schedule(job.pipeline, { ...self.state.tasks, ...ended }, isCancelled, nowMs),
  }
  if (Object.keys(changes).length > 0) await self.persist('tasksChanged', changes)
  for (const name of Object.keys(changes)) poll(self, name, true)

  const tasks: TaskState[] = Object.values(self.state.tasks)
  const delays = tasks
    .filter(isActive)
    .map(({ retryAtMs = 0 }) => retryAtMs - nowMs)
    .filter((delayMs) => delayMs > 0)
  if (delays.length > 0) self.after(Math.min(...delays), 'advance')
  if (tasks.some(isActive)) return
  if (job.incremental.length > 0 && tasks.every(({ status }) => status === 'succeeded'))
    confirmPositions(self, job)
  else await end(self)
}

function poll(self: RunSelf, name: string, starts = false): void {
  const { job, tasks, isCancelled } = self.state
  const task = tasks[name]
  if (job === undefined || task?.status !== 'running' || isInspecting(self)) return
  const request = {
    attempt: task.attempt,
    job: starts ? { ...taskJob(job, tasks, name), ...comparisonOf(self, job, name) } : undefined,
    cancels: isCancelled,
  }
  const ref = self.entity(taskActor, `${job.project}.${job.pipeline.name}.${job.number}.${name}`)
  const options = { key: `poll:${name}`, done: 'polled', failed: 'pollFailed', context: name }
  self.task(() => ref.ask('poll', request, { timeoutMs: 15_000 }), options)
}

/** How the task compares its outcome with earlier runs. */
function comparisonOf({ state }: RunSelf, job: RunJob, name: string): Partial<TaskJob> {
  const sources = sourcesOf(job.pipeline, name)
  const emptied = sources.filter(
    ([source, task]) =>
      !job.incremental.includes(source) && hasEmptied(task, state.tasks[source]?.checkpoint),
  )
  return {
    emptiedSources: emptied.map(([source]) => source),
    onMissing: state.tasks[name]?.isAccepted !== true ? 'fail' : 'warn',
    isIncrement: sources.some(([source]) => job.incremental.includes(source)),
  }
}

function taskJob(job: RunJob, tasks: Tasks, name: string): TaskJob {
  const { project, runId, pipeline, params } = job
  const task = pipeline.tasks[name] ?? {}
  return {
    project,
    runId,
    name,
    task,
    params,
    taskId: taskIdOf(job.pipelineId, name),
    groupId: groupIdOf(job.pipelineId),
    inputs: Object.fromEntries((task.inputs ?? []).map((input) => [input, tasks[input]?.output])),
    connections: pipeline.connections,
    variables: variablesOf(pipeline, params, job.number, job.logicalMs),
    checkpoint: job.checkpoints[name],
    formerCheckpoints: formerCheckpoints(job.checkpoints, pipeline, name),
    consumers: task.read && consumersOf(pipeline, name),
    sourceCursor: task.write && cursorOf(pipeline, name),
    ...timeoutOf(pipeline, task),
    timeZone: pipeline.timeZone,
    isStrict: job.isStrict,
  }
}

/** Tells the sources that a continued run will not read again. The run goes on if one cannot be reached. */
async function resumeSources(self: RunSelf, job: RunJob): Promise<void> {
  const { tasks } = self.state
  const kept = job.incremental.filter((name) => tasks[name]?.status === 'succeeded')
  if (kept.length === 0 || isInspecting(self)) return
  const signal = AbortSignal.any([self.signal, AbortSignal.timeout(resumeMs)])
  for (const name of kept)
    await resumeSource(taskJob(job, tasks, name), actorEnvironment(self, job.project), signal).catch(
      (error: unknown) =>
        self.log.warn(`Cannot reach the source "${name}" of a continued run: ${messageOf(error)}`),
    )
}

/** Every sink has committed and the journal has recorded it, so the sources may discard what was read. */
function confirmPositions(self: RunSelf, job: RunJob): void {
  const { tasks } = self.state
  const environment = actorEnvironment(self, job.project)
  async function confirm(signal: AbortSignal): Promise<[string, string][]> {
    const problems: [string, string][] = []
    for (const name of job.incremental) {
      const position = tasks[name]?.checkpoint?.position
      if (position === undefined) continue
      await settleSource(taskJob(job, tasks, name), position, environment, signal).catch((error: unknown) => {
        problems.push([name, `Cannot confirm the position; the next run will: ${messageOf(error)}`])
      })
    }
    return problems
  }
  self.task(confirm, { key: 'confirm', done: 'confirmed', failed: 'advance' })
}

async function acceptSources(self: RunSelf, job: RunJob): Promise<void> {
  const environment = actorEnvironment(self, job.project)
  if (!hasReplacedFiles(environment)) return
  const variables = variablesOf(job.pipeline, job.params, job.number, job.logicalMs)
  for (const [name, { read }] of Object.entries(job.pipeline.tasks)) {
    if (read === undefined) continue
    const { connector, options } = await resolveEndpoint(read, 'read', { environment, variables })
    if (connector.options['path']?.type === 'path')
      await acceptUploads(environment, String(options['path']), self.state.tasks[name]?.startedMs ?? 0)
  }
}

async function end(self: RunSelf): Promise<void> {
  const { job, tasks, isCancelled, isRunning } = self.state
  if (job === undefined || !isRunning) return
  self.cancel('wake')
  self.cancel('advance')
  const result = resultOf(job, tasks, isCancelled)
  if (result.status === 'succeeded')
    await acceptSources(self, job).catch((error: unknown) =>
      self.log.warn(`Cannot remove the replaced uploads; the next run will: ${messageOf(error)}`),
    )
  endSpan(self, job, { error: result.fault?.code })
  job.owner.tell('finished', result, { reliable: true })
  exportEvents(self, 'task', () => taskEvents(job, tasks))
  await self.persist('ended')
}
