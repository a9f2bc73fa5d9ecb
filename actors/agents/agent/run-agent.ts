// Waits for an agent's task.
import { setTimeout as sleep } from 'node:timers/promises'
import { invalid } from './input.ts'
import { AsyncLocalStorage } from 'node:async_hooks'
import type { StoredTask } from './state.ts'
import type { Ref } from 'troupe'
import type { AgentProtocol, AgentRun, AgentTask } from './types.ts'

const pollMs = 100

/** The task whose tool is running. */
export const callingTask: AsyncLocalStorage<StoredTask['parent']> = new AsyncLocalStorage()

/**
 * Starts a task and waits, through failovers and outages, until it has completed, failed or paused. Call it again
 * after `decide` or `retry`. The signal stops only the waiting. Called in a tool, the task is cancelled with that tool's task.
 */
export async function runAgent<C>(
  agent: Ref<AgentProtocol<C>>,
  task: AgentTask<C>,
  { signal }: { signal?: AbortSignal } = {},
): Promise<AgentRun> {
  const parent = callingTask.getStore()
  return followTask(agent, parent === undefined ? task : ({ ...task, parent } as StoredTask), signal)
}

/** Like `runAgent`, and passes each status of the running task to `onRunning`. */
export async function followTask(
  ref: Ref<AgentProtocol>,
  task: AgentTask,
  signal: AbortSignal | undefined,
  onRunning?: (run: AgentRun) => Promise<void>,
): Promise<AgentRun> {
  let run: AgentRun | undefined = await ref.ask('start', task, { retry: { signal } })
  for (let waitMs = pollMs; run?.status === 'running'; waitMs = Math.min(1_000, waitMs * 1.2)) {
    await onRunning?.(run)
    await sleep(waitMs, undefined, { signal })
    run = await ref.ask('status', task.id, { retry: { signal } })
  }
  if (run === undefined) throw invalid(`newer tasks have replaced the result of "${task.id}"`)
  return run
}
