// Console output for `projections`.
import { table } from '../../framework/format/view.ts'
import { tableLines } from '../../framework/format/columns.ts'
import { valueText } from '../../framework/format/value.ts'
import type { Column } from '../../framework/format/columns.ts'
import type { ProjectionLine, projections as command } from './projections.ts'
import type { ViewOf } from '../../framework/define.ts'

const columns: readonly Column<ProjectionLine>[] = [
  { title: 'NAME', field: 'name', tint: 'strong' },
  { title: 'STATUS', field: 'status' },
  { title: 'POSITION', field: 'position', align: 'right' },
  { title: 'LAG', field: 'lag', align: 'right' },
  { title: 'APPLIED', field: 'applied', align: 'right' },
  { title: 'SKIPPED', field: 'skipped', align: 'right' },
  { title: 'FAULT', field: 'fault', tint: 'bad' },
]

export const projections: ViewOf<typeof command> = {
  table: table((data) => data.projections, columns),
  print: ({ projections: rows, state }, style) => {
    if (rows.length === 0)
      return style.paint('faint', 'No projections; a program starts them with node.project.')
    const shown = state === undefined ? [] : [valueText(state, style)]
    return [...tableLines(rows, columns, style), ...shown].join('\n')
  },
}
