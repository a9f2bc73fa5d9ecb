// Console output for `mirrors`.
import { table } from '../../framework/format/view.ts'
import { tableLines } from '../../framework/format/columns.ts'
import { timeText } from '../../framework/format/units.ts'
import type { Column } from '../../framework/format/columns.ts'
import type { ReplicaRow } from '../../admin/statistics/replica-status.ts'
import type { mirrors as command } from './mirrors.ts'
import type { ViewOf } from '../../framework/define.ts'
import type { MirrorLine } from '../../admin/statistics/mirror-lines.ts'

const columns: readonly Column<MirrorLine>[] = [
  { title: 'NODE', field: 'node', tint: 'strong' },
  { title: 'MIRROR', field: 'mirror', text: ({ mirror }) => mirror ?? 'none' },
  { title: 'HAS', field: 'held', text: ({ held, roots }) => `${held} of ${roots} roots` },
  { title: 'BEHIND', field: 'behind', align: 'right' },
  {
    title: 'LATE',
    field: 'lateMs',
    align: 'right',
    text: ({ lateMs }) => (lateMs === 0 ? '' : timeText(lateMs)),
  },
]

const copyColumns: readonly Column<ReplicaRow>[] = [
  { title: 'NODE', field: 'node', tint: 'strong' },
  { title: 'PART', field: 'part' },
  { title: 'LAST RECORD', field: 'seq', align: 'right' },
  {
    title: 'BEHIND',
    field: 'behind',
    align: 'right',
    text: ({ behind }) => (behind === null ? 'unknown' : String(behind)),
  },
  { title: 'TAKES OVER', field: 'isHeir', text: ({ isHeir }) => (isHeir ? 'yes' : '') },
]

export const mirrors: ViewOf<typeof command> = {
  table: table((data) => data.mirrors, columns),
  print({ mirrors: all, copies }, style) {
    if (copies.length > 0) return tableLines(copies, copyColumns, style).join('\n')
    if (all.length > 0) return tableLines(all, columns, style).join('\n')
    return style.paint('faint', 'No records. Only durable actors on nodes with a journal are replicated.')
  },
}
