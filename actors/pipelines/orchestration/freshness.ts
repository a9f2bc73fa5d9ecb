// Follows when each source and each result of a pipeline last changed. A run that finds the same rows changes neither.
import type { Content } from '../execution/content.ts'

export interface Change extends Omit<Content, 'modifiedMs'> {
  readonly task: string
  readonly isSource: boolean
  readonly changedMs: number
}

interface Run {
  readonly changes?: readonly Change[] | undefined
  readonly readMs?: number
  readonly startedMs?: number
  readonly logicalMs: number
}

/** @param seen what a run has found, each as if it had changed */
export function withEarlierTimes(seen: readonly Change[], last: Run | undefined): Change[] {
  return Array.from(seen, (now) => {
    const before = last?.changes?.find(({ task }) => task === now.task)
    return before !== undefined && isSame(now, before) ? { ...now, changedMs: before.changedMs } : now
  })
}

function isSame(now: Change, before: Change): boolean {
  if (now.digest === undefined) return now.rows === 0
  return now.rows === before.rows && (now.engine !== before.engine || now.digest === before.digest)
}

export function sourcesOf({ changes = [] }: Run): { name: string; changedMs: number }[] {
  return changes.filter(({ isSource }) => isSource).map(({ task, changedMs }) => ({ name: task, changedMs }))
}

/** When the data of a run's result last changed. Without sources, that is when the run began to read. */
export function asOfMsOf(run: Run): number {
  const times = sourcesOf(run).map(({ changedMs }) => changedMs)
  return times.length > 0 ? Math.max(...times) : (run.readMs ?? run.startedMs ?? run.logicalMs)
}

/** When the result last changed, if this run has delivered the same one again. */
export function unchangedSinceMsOf({
  changes = [],
  startedMs = 0,
  readMs = startedMs,
}: Run): number | undefined {
  const times = changes.filter(({ isSource }) => !isSource).map(({ changedMs }) => changedMs)
  return times.length > 0 && Math.max(...times) < readMs ? Math.max(...times) : undefined
}
