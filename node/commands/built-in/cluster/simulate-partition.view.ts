// Console output for `cluster simulate-partition`.
import { table } from '../../framework/format/view.ts'
import { tableLines } from '../../framework/format/columns.ts'
import type { Column } from '../../framework/format/columns.ts'
import type { SimulatedNode, simulate as command } from './simulate-partition.ts'
import type { ViewOf } from '../../framework/define.ts'

const columns: readonly Column<SimulatedNode>[] = [
  { title: 'NODE', field: 'node', tint: 'strong' },
  { title: 'SIDE', field: 'side', align: 'right' },
  { title: 'FATE', field: 'fate' },
  { title: 'GAINS', field: 'gains', align: 'right' },
]

export const simulate: ViewOf<typeof command> = {
  table: table((data) => data.nodes, columns),
  print: ({ nodes, lines }, style) =>
    [
      ...tableLines(nodes, columns, style),
      '',
      ...lines.map((line) => style.safe(line, 500)),
      style.paint('faint', 'Simulation only: no links were cut.'),
    ].join('\n'),
}
