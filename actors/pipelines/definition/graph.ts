// The dependency graph of a pipeline: order, ancestors and critical path.
import { Fault } from 'troupe'
import type { Endpoint, Pipeline, TaskSpec } from './pipeline.ts'

export function dependenciesOf(task: TaskSpec | undefined): string[] {
  return [...new Set([...(task?.inputs ?? []), ...(task?.after ?? [])])]
}

/** The given tasks and all that they depend on, dependencies first. Throws `pipeline-cyclic`. */
export function taskOrder(
  { tasks }: Pipeline,
  names: readonly string[] = Object.keys(tasks),
  parentsOf: (task: TaskSpec) => readonly string[] = dependenciesOf,
): [name: string, task: TaskSpec][] {
  const order = new Map<string, TaskSpec>()
  function visit(name: string, path: readonly string[]): void {
    const task = Object.hasOwn(tasks, name) ? tasks[name] : undefined
    if (task === undefined || order.has(name)) return
    if (path.includes(name)) {
      const cycle = [...path.slice(path.indexOf(name)), name].toReversed().join(' → ')
      throw new Fault('pipeline-cyclic', `The tasks form a cycle: ${cycle}`, {
        hint: 'Remove one of these dependencies.',
      })
    }
    for (const parent of parentsOf(task)) visit(parent, [...path, name])
    order.set(name, task)
  }
  for (const name of names) visit(name, [])
  return [...order]
}

/** The sources whose rows reach a task. */
export function sourcesOf(pipeline: Pipeline, name: string): [name: string, task: TaskSpec][] {
  return taskOrder(pipeline, [name], (task) => task.inputs ?? []).filter(
    ([, task]) => task.read !== undefined,
  )
}

/** The cursor column of the sources whose rows reach a task, if they agree on one. */
export function cursorOf(pipeline: Pipeline, name: string): string | undefined {
  const [first, ...others] = new Set(
    sourcesOf(pipeline, name).flatMap(([, { read }]) => read?.['cursor'] ?? []),
  )
  return typeof first === 'string' && others.length === 0 ? first : undefined
}

/** The chain of dependent tasks with the longest total duration. */
export function criticalPath(pipeline: Pipeline, durationMs: (name: string) => number): string[] {
  const chains = new Map<string, { totalMs: number; names: string[] }>()
  function longest(names: readonly string[]): { totalMs: number; names: string[] } {
    const candidates = names.flatMap((name) => chains.get(name) ?? [])
    return candidates.reduce((best, each) => (each.totalMs >= best.totalMs ? each : best), {
      totalMs: 0,
      names: [],
    })
  }
  for (const [name, task] of taskOrder(pipeline)) {
    const before = longest(dependenciesOf(task))
    chains.set(name, { totalMs: before.totalMs + durationMs(name), names: [...before.names, name] })
  }
  return longest([...chains.keys()]).names
}

export interface Consumers {
  /** Every sink that rows of the task can reach. */
  readonly sinks: readonly Endpoint[]
  /** For each sink, the operations that change or filter rows before it. */
  readonly transforms: readonly (readonly unknown[])[]
  /** There are sinks, and no other task receives the rows. */
  readonly isDirect: boolean
  /** All files that the pipeline names. */
  readonly paths?: readonly string[]
}

export function consumersOf(pipeline: Pipeline, name: string): Consumers {
  const reached = new Map<string, TaskSpec>()
  for (const [other, task] of taskOrder(pipeline))
    if (task.inputs?.some((input) => input === name || reached.has(input)) === true) reached.set(other, task)
  const sinks = [...reached.values()].flatMap(({ write }) => (write === undefined ? [] : [write]))
  const transforms = [...reached]
    .filter(([, { write }]) => write !== undefined)
    .map(([sink]) =>
      taskOrder(pipeline, [sink], (task) => task.inputs ?? []).flatMap(
        ([, task]): unknown => task.sql ?? task.javascript ?? task.python ?? task.redact ?? [],
      ),
    )
  const paths = Object.values(pipeline.tasks)
    .flatMap(({ read, write }) => (read ?? write)?.['path'] ?? [])
    .map(String)
  return { sinks, transforms, paths, isDirect: sinks.length > 0 && sinks.length === reached.size }
}

/** The tasks after a source with `fileColumn` decide which of its files are copies, also outside a run. */
export function transformsForFileNames(
  pipeline: Pipeline,
  name: string,
): Consumers['transforms'] | undefined {
  return pipeline.tasks[name]?.read?.['fileColumn'] === undefined
    ? undefined
    : consumersOf(pipeline, name).transforms
}
