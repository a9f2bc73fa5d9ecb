// Console output for `entities`.
import { tableLines } from '../../framework/format/columns.ts'
import { withNode } from '../../framework/format/actor-columns.ts'
import { table } from '../../framework/format/view.ts'
import { timeText } from '../../framework/format/units.ts'
import type { EntityLine, entities as command } from './entities.ts'
import type { Column } from '../../framework/format/columns.ts'
import type { ViewOf } from '../../framework/define.ts'

const columns: readonly Column<EntityLine>[] = [
  { title: 'NAME', field: 'definition', tint: 'strong' },
  { title: 'ACTIVE', field: 'resident', align: 'right' },
  { title: 'MAX', field: 'residentMax', align: 'right' },
  { title: 'IDLE TIMEOUT', field: 'idleMs', align: 'right', text: ({ idleMs }) => timeText(idleMs) },
  { title: 'ACTIVATED', field: 'activated', align: 'right' },
  { title: 'PASSIVATED', field: 'passivated', align: 'right' },
  { title: 'EVICTED', field: 'evicted', align: 'right' },
  { title: 'FAILED', field: 'failed', align: 'right' },
  { title: 'FULL', field: 'refusedFull', align: 'right' },
  { title: 'COOLING', field: 'refusedCooling', align: 'right' },
  {
    title: 'KEPT ACTIVE BY',
    field: 'keptAwake',
    text: ({ keptAwake }) =>
      Object.entries(keptAwake)
        .map(([reason, count]) => `${reason} ${count}`)
        .join(', '),
  },
]

export const entities: ViewOf<typeof command> = {
  table: table((data) => data.entities, columns),
  print: (data, style) => {
    if (data.entities.length === 0)
      return style.paint('faint', 'No entities. A program declares them with node.entities(definition).')
    const waiting = data.waiting === 0 ? '' : `, ${data.waiting} offers waiting`
    const sum = `${data.resident} of ${data.residentMax} active${waiting}`
    return [
      ...tableLines(data.entities, withNode(columns, data.entities), style),
      style.paint('faint', sum),
    ].join('\n')
  },
}
