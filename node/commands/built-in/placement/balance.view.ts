// Console output shared by `spread` and `rebalance`.
import { tableLines } from '../../framework/format/columns.ts'
import { table } from '../../framework/format/view.ts'
import { percentText, timeText } from '../../framework/format/units.ts'
import { hasRefused, outcomeColumns } from './node-moves.view.ts'
import type { BalanceResult, BalanceMove } from './balancing.ts'
import type { FaultRecord } from '../../../../runtime/faults/fault.ts'
import type { Column } from '../../framework/format/columns.ts'
import type { View } from '../../framework/format/view.ts'
import type { Style } from '../../framework/format/style.ts'

const columns: readonly Column<BalanceMove>[] = [
  { title: 'PATH', field: 'path', tint: 'strong' },
  { title: 'FROM', field: 'from', align: 'right' },
  { title: 'TO', field: 'to', align: 'right' },
  ...outcomeColumns,
  { title: 'WHY', field: 'why' },
]

export const balanceView: View<BalanceResult> = {
  table: table(({ moves }) => moves, columns),
  isNo: ({ moves }) => hasRefused(moves),
  print(data, style) {
    const { moves, overMs, roots, imbalanceBefore } = data
    const measured = `measured for ${timeText(overMs)}: ${roots} root${roots === 1 ? '' : 's'}`
    if (moves.length === 0)
      return `nothing to move; ${measured}, threads ${percentText(imbalanceBefore)} apart`
    const refused = moves.flatMap(({ fault }) => (fault === null ? [] : [faultLine(fault, style)]))
    return [`${measured}; ${apartText(data)}`, ...tableLines(moves, columns, style), ...refused].join('\n')
  },
}

/** How far the busiest and the idlest thread are apart. */
function apartText({ imbalanceBefore, imbalanceAfter, moves }: BalanceResult): string {
  const isPlan = moves.every(({ outcome }) => outcome === 'planned')
  return `threads ${percentText(imbalanceBefore)} apart, ${percentText(imbalanceAfter)} ${isPlan ? 'if these moved' : 'by the same measure now'}`
}

function faultLine({ code, message }: FaultRecord, style: Style): string {
  return `${style.paint('bad', style.safe(code))}: ${style.safe(message, 500)}`
}
