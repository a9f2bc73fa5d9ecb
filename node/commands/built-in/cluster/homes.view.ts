// Console output for `homes`.
import { table } from '../../framework/format/view.ts'
import { omittedLines, tableLines } from '../../framework/format/columns.ts'
import type { Column } from '../../framework/format/columns.ts'
import type { HomeLine, homes as command } from './homes.ts'
import type { ViewOf } from '../../framework/define.ts'

const columns: readonly Column<HomeLine>[] = [
  { title: 'PATH', field: 'path', tint: 'strong' },
  { title: 'NODE', field: 'node', text: nodeText },
  { title: 'EPOCH', field: 'epoch', align: 'right' },
  { title: 'ON LOSS', field: 'onLoss' },
  { title: 'DEFINITION', field: 'definition' },
]

export const homes: ViewOf<typeof command> = {
  table: table((data) => data.homes, columns),
  print({ homes: all, total }, style) {
    if (all.length === 0) return style.paint('faint', 'No homes. Only named roots have one.')
    const more = omittedLines(total - all.length, 'more; see them with --limit or a pattern', style)
    return [...tableLines(all, columns, style), ...more].join('\n')
  },
}

/** `b`, `b (starting)`, `none, waiting for b`. */
function nodeText({ node, member, isSettled, onLoss, lastNode }: HomeLine): string {
  if (member === 0)
    return onLoss === 'wait' || onLoss === 'follow' ? `none, waiting for ${lastNode}` : 'unassigned'
  return isSettled ? node : `${node} (starting)`
}
