// Executes the attempts of one task. Entities are spread over the cluster, and so the tasks of a run are too.
// The run journals the task's state and polls this actor, so either can be lost without losing the other's work.
import { defineActor, Fault } from 'troupe'
import { runAttempt } from '../execution/attempt.ts'
import { actorEnvironment } from '../execution/environment.ts'
import type { ReplyId, Self, TaskDone } from 'troupe'
import type { Outcome, TaskJob } from '../execution/attempt.ts'

/** Log lines that a pipeline task keeps. */
export const taskLogLinesMax = 100

const pollMs = 500
/** An attempt is aborted when its run has not polled it for this long. */
const leaseMs = 120_000

export interface LogLine {
  readonly atMs: number
  readonly message: string
}

export interface Poll {
  readonly attempt: number
  /** Starts the attempt. */
  readonly job?: TaskJob | undefined
  readonly cancels: boolean
}

export interface Progress {
  readonly node: string
  readonly logs: readonly LogLine[]
  readonly waitingFor?: string | undefined
  readonly outcome?: Outcome | undefined
}

interface Attempt {
  readonly number: number
  readonly logs: LogLine[]
  readonly cancel: AbortController
  waitingFor?: string | undefined
  outcome?: Outcome
}

type TaskSelf = Self<
  { waiting: ReplyId<Progress | null>[] },
  Record<never, never>,
  { slot: { attempt?: Attempt } }
>

export const taskActor = defineActor('pipeline-task', {
  state: (_key: string): TaskSelf['state'] => ({ waiting: [] }),
  resources: { slot: (): { attempt?: Attempt } => ({}) },
  on: {
    /** Replies when the attempt ends or after a short wait, and with null if this actor does not have the attempt. */
    poll(
      self: TaskSelf,
      { attempt: number, job, cancels }: Poll,
    ): Progress | null | ReplyId<Progress | null> {
      const { slot } = self.resources
      if (job !== undefined && number > (slot.attempt?.number ?? 0)) start(self, number, job)
      if (slot.attempt?.number !== number) return null
      if (slot.attempt.outcome !== undefined) return progressOf(self)
      if (cancels)
        slot.attempt.cancel.abort(
          new Fault('run-cancelled', 'The run was cancelled', { hint: 'Rerun it to continue.' }),
        )
      const id = self.defer<Progress | null>()
      self.state.waiting.push(id)
      self.after(pollMs, 'answer')
      self.after(leaseMs, 'abandon')
      return id
    },
    answer,
    done(self: TaskSelf, { value }: TaskDone<Outcome>): void {
      const { attempt } = self.resources.slot
      if (attempt !== undefined) attempt.outcome = value
      self.cancel('abandon')
      answer(self)
    },
    abandon(self: TaskSelf): void {
      self.log.warn('The attempt was interrupted, or its run stopped polling')
      self.cancel('attempt')
      delete self.resources.slot.attempt
      answer(self)
    },
  },
})

function start(self: TaskSelf, number: number, job: TaskJob): void {
  const attempt: Attempt = { number, logs: [], cancel: new AbortController() }
  self.resources.slot.attempt = attempt
  const environment = actorEnvironment(self, job.project)
  function log(message: string): void {
    if (attempt.logs.length < taskLogLinesMax)
      attempt.logs.push({ atMs: Date.now(), message: message.slice(0, 1000) })
  }
  const onWait = (reason: string | undefined): void => void (attempt.waitingFor = reason)
  const run = (signal: AbortSignal): Promise<Outcome> =>
    runAttempt(job, environment, AbortSignal.any([signal, attempt.cancel.signal]), log, onWait)
  self.task(run, {
    key: 'attempt',
    done: 'done',
    failed: 'abandon',
  })
}

function progressOf(self: TaskSelf): Progress | null {
  const { attempt } = self.resources.slot
  return attempt === undefined
    ? null
    : {
        node: self.node.name,
        logs: [...attempt.logs],
        waitingFor: attempt.waitingFor,
        outcome: attempt.outcome,
      }
}

function answer(self: TaskSelf): void {
  self.cancel('answer')
  for (const id of self.state.waiting.splice(0)) self.reply(id, progressOf(self))
}
