// Console output for `workflow show` and the actions on runs.
import { dateText } from '../../framework/date-text.ts'
import { tableLines } from '../../framework/format/columns.ts'
import { withUnindexed } from '../entities/unindexed.view.ts'
import type { Acted } from './actions.ts'
import type { Column } from '../../framework/format/columns.ts'
import type { RunDetails, StepDetails } from '../../../features/workflows/types.ts'
import type { View } from '../../framework/format/view.ts'

const timeText = (ms: number | undefined): string => (ms === undefined ? '' : dateText(ms))

const columns: readonly Column<StepDetails>[] = [
  { title: 'STEP', field: 'name', tint: 'strong' },
  { title: 'KIND', field: 'kind' },
  {
    title: 'STATUS',
    field: 'status',
    text: ({ status, queue }) => (queue === undefined ? status : 'queued'),
  },
  { title: 'ATTEMPTS', field: 'attempts', align: 'right' },
  { title: 'STARTED', field: 'startedMs', text: ({ startedMs }) => timeText(startedMs) },
  { title: 'DUE', field: 'dueMs', text: ({ dueMs }) => timeText(dueMs) },
  {
    title: 'RESULT',
    field: 'result',
    text: ({ result }, style) => style.safe(JSON.stringify(result) ?? '', 80),
  },
]

export const workflowShow: View<RunDetails & { readonly path: string }> = {
  print({ path, status, input, result, fault, steps, signals }, style) {
    const errors = steps.flatMap((step) => {
      const error =
        step.status === 'completed'
          ? undefined
          : (step.fault?.message ?? step.tries.findLast((one) => one.error)?.error)
      return error === undefined || error === fault?.message ? [] : `Error of "${step.name}": ${error}`
    })
    const thrownAt = fault?.details?.['line']
    const facts = [
      `${path} is ${status}`,
      ...(input === undefined ? [] : [`Input: ${JSON.stringify(input)}`]),
      ...(result === undefined ? [] : [`Result: ${JSON.stringify(result)}`]),
      ...(fault === undefined ? [] : [`${fault.code}: ${fault.message}`, fault.hint]),
      ...(typeof thrownAt === 'string' ? [`Line: ${thrownAt}`] : []),
      ...errors,
      ...(signals.length === 0 ? [] : [`Stored signals: ${signals.map(({ name }) => name).join(', ')}`]),
    ]
    return [...facts.map((line) => style.safe(line, 2_000)), ...tableLines(steps, columns, style)].join('\n')
  },
}

export const acted: View<Acted> = {
  print({ action, isDryRun, matched, status, ...missing }, style) {
    const runs = `${matched} ${matched === 1 ? 'run' : 'runs'}`
    const sent = `Sent "${action}" to ${runs}.${status === undefined ? '' : ` It is ${status}.`}`
    return withUnindexed(isDryRun ? `Would ${action} ${runs}.` : sent, missing, style)
  },
}
