// Console output for `views`.
import { table } from '../../framework/format/view.ts'
import { dayTime } from '../../framework/format/units.ts'
import { eventText } from '../../framework/format/event-text.ts'
import { rootsText } from '../actors/inspect/why-node.view.ts'
import { tableLines } from '../../framework/format/columns.ts'
import type { Column } from '../../framework/format/columns.ts'
import type { DepartureView } from './departure-view.ts'
import type { views as command } from './views.ts'
import type { ViewOf } from '../../framework/define.ts'

const columns: readonly Column<DepartureView>[] = [
  { title: 'AT', field: 'at', text: ({ at }) => dayTime(at) },
  { title: 'VIEW', field: 'view', align: 'right' },
  { title: 'NODE', field: 'node', tint: 'strong' },
  { title: 'MEMBER', field: 'number', align: 'right' },
  { title: 'END', field: 'end' },
  { title: 'BY', field: 'by' },
  { title: 'ROOTS', field: 'rehomed', text: rootsText },
  { title: 'WHY', field: 'why' },
]

export const views: ViewOf<typeof command> = {
  table: table((data) => data.ended, columns),
  print({ view, ended, events }, style) {
    const ends =
      ended.length === 0
        ? [style.paint('faint', 'No member has left or been removed.')]
        : tableLines(ended, columns, style)
    const seen =
      events.length === 0
        ? []
        : ['', style.paint('faint', 'Seen by this node'), ...events.map((event) => eventText(event, style))]
    return [`view ${view}`, ...ends, ...seen].join('\n')
  },
}
