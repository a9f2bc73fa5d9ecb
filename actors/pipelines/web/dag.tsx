// The task graph of a definition or of a run.
import { formatNumber, Graph } from 'troupe/inspector'
import { kindOf } from '../definition/pipeline.ts'
import { toneOf } from './status.tsx'
import type { ReactNode } from 'react'
import type { Issue, Pipeline } from '../definition/pipeline.ts'
import type { RunView } from '../orchestration/pipeline-client.ts'

export function Dag({ pipeline, issues = [] }: { pipeline: Pipeline; issues?: readonly Issue[] }): ReactNode {
  const tasks = Object.entries(pipeline.tasks)
  const invalid = new Set(
    issues.filter(({ severity }) => severity === 'error').map(({ path }) => path.split('.')[1]),
  )
  return (
    <Graph
      label="Tasks"
      height={280}
      nodes={tasks.map(([id, task]) => ({
        id,
        label: id,
        detail: kindOf(task),
        tone: invalid.has(id) ? 'bad' : 'neutral',
      }))}
      edges={tasks.flatMap(([to, { inputs = [], after = [] }]) =>
        inputs.concat(after).map((from) => ({ from, to, dashed: !inputs.includes(from) })),
      )}
    />
  )
}

export function RunDag({
  run,
  ...selection
}: {
  run: RunView
  selected: string | undefined
  onSelect: (task: string) => void
}): ReactNode {
  const isCritical = (from: string, to: string): boolean =>
    run.criticalPath[run.criticalPath.indexOf(to) - 1] === from
  return (
    <Graph
      label="Tasks of the run"
      height={280}
      nodes={run.tasks.map(({ name, status, rows }) => ({
        id: name,
        label: name,
        detail:
          rows === undefined ? status : `${status} · ${formatNumber(rows)} ${rows === 1 ? 'row' : 'rows'}`,
        tone: toneOf(status),
      }))}
      edges={run.tasks.flatMap(({ name: to, dependencies }) =>
        dependencies.map((from) => ({ from, to, tone: isCritical(from, to) ? 'info' : 'neutral' })),
      )}
      {...selection}
    />
  )
}
