// Console output for `workflow ls`, `workflow counts` and `schedule ls`.
import { runStatuses } from './run-filter.ts'
import { tableLines } from '../../framework/format/columns.ts'
import { withUnindexed } from '../entities/unindexed.view.ts'
import type { Column } from '../../framework/format/columns.ts'
import type { Listing, RunCounts, RunLine, ScheduleLine, WorkflowCounts } from './list.ts'
import type { View } from '../../framework/format/view.ts'

function listing<L>(columns: readonly Column<L>[], kind: string, nothing: string): View<Listing<L>> {
  return {
    print({ lines, total, next, hasNoDefinitions, ...missing }, style) {
      if (hasNoDefinitions)
        return `No ${kind} is registered. If your app has one, load it with --app or --config.`
      if (lines.length === 0) return withUnindexed(style.paint('faint', nothing), missing, style)
      const more =
        next === null ? [] : [style.paint('faint', `${total} in all; continue with --after ${next}`)]
      return withUnindexed([...tableLines(lines, columns, style), ...more].join('\n'), missing, style)
    },
  }
}

export const workflowLs: View<Listing<RunLine>> = listing<RunLine>(
  [
    { title: 'RUN', field: 'path', tint: 'strong' },
    { title: 'STATUS', field: 'status' },
    { title: 'STARTED', field: 'startedAt' },
    {
      title: 'STEP',
      field: 'step',
      text: ({ step, steps }, style) => style.safe(steps?.join(', ') ?? step ?? '', 60),
    },
    { title: 'PROBLEM', field: 'problem' },
  ],
  'workflow',
  'No run matches.',
)

export const scheduleLs: View<Listing<ScheduleLine>> = listing<ScheduleLine>(
  [
    { title: 'SCHEDULE', field: 'path', tint: 'strong' },
    { title: 'PATTERN', field: 'pattern' },
    { title: 'ZONE', field: 'timeZone' },
    { title: 'NEXT', field: 'nextAt' },
    { title: 'LAST', field: 'lastAt' },
    { title: 'RUNS', field: 'runs', align: 'right' },
    { title: 'FAILURES', field: 'failures', align: 'right' },
    { title: 'LAST ERROR', field: 'lastError' },
  ],
  'cron job',
  'Nothing is scheduled.',
)

const countColumns: readonly Column<RunCounts>[] = [
  { title: 'WORKFLOW', field: 'type', tint: 'strong' },
  ...(['failing', ...runStatuses] as const).map((field) => ({
    title: field.toUpperCase(),
    field,
    align: 'right' as const,
  })),
]

export const workflowCounts: View<WorkflowCounts> = {
  print: ({ types, ...missing }, style) =>
    types.length === 0
      ? style.paint('faint', 'No workflow is registered.')
      : withUnindexed(tableLines(types, countColumns, style).join('\n'), missing, style),
}
