// Console output for `workflow show` and the actions on runs.
import { dateText } from '../../framework/date-text.ts'
import { tableLines } from '../../framework/format/columns.ts'
import { withUnindexed } from '../entities/unindexed.view.ts'
import { outcomeText } from './outcome-text.ts'
import type { Acted, ShownRun } from './actions.ts'
import type { Column } from '../../framework/format/columns.ts'
import type { StepDetails } from '../../../features/workflows/types.ts'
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

export const workflowShow: View<ShownRun> = {
  print({ path, status, input, result, fault, steps, signals, decision }, style) {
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
      ...(decision === undefined || decision.step === ''
        ? []
        : [`Idempotency key of "${decision.step}": ${decision.idempotencyKey}`]),
      ...(typeof thrownAt === 'string' ? [`Line: ${thrownAt}`] : []),
      ...errors,
      ...(signals.length === 0 ? [] : [`Stored signals: ${signals.map(({ name }) => name).join(', ')}`]),
    ]
    return [...facts.map((line) => style.safe(line, 2_000)), ...tableLines(steps, columns, style)].join('\n')
  },
}

export const acted: View<Acted> = {
  print(done, style) {
    const hint =
      done.fault === undefined
        ? ''
        : `
${done.fault.hint}`
    return withUnindexed(`${style.safe(outcomeText(done), 2_000)}${hint}`, done, style)
  },
}
