// Console output for `cluster spread`, `cluster rebalance` and `cluster rollback`.
import { table } from '../../framework/format/view.ts'
import { omittedLines, tableLines } from '../../framework/format/columns.ts'
import { timeText } from '../../framework/format/units.ts'
import type { Column } from '../../framework/format/columns.ts'
import type { MoveOutcome, NodeMoveResult } from './node-moves.ts'
import type { Style } from '../../framework/format/style.ts'
import type { clusterRebalance as rebalanceCommand } from './cluster-rebalance.ts'
import type { clusterSpread as spreadCommand } from './cluster-spread.ts'
import type { View } from '../../framework/format/view.ts'
import type { ViewOf } from '../../framework/define.ts'

/** Moves that are shown one by one. */
const shownMax = 30

export const outcomeColumns: readonly Column<MoveOutcome>[] = [
  { title: 'OUTCOME', field: 'outcome' },
  {
    title: 'PAUSE',
    field: 'pausedMs',
    align: 'right',
    text: ({ pausedMs }) => (pausedMs === null ? '' : timeText(pausedMs)),
  },
]

export const moveColumns: readonly Column<NodeMoveResult>[] = [
  { title: 'PATH', field: 'path', tint: 'strong' },
  { title: 'FROM', field: 'from' },
  { title: 'TO', field: 'to' },
  ...outcomeColumns,
  {
    title: 'WHY',
    field: 'why',
    text: ({ why, fault }) => (fault === null ? why : `${fault.code}: ${fault.message}`),
  },
]

function movesView(whyNone: string): View<{ readonly moves: readonly NodeMoveResult[] }> {
  return {
    table: table(({ moves }) => moves, moveColumns),
    isNo: ({ moves }) => hasRefused(moves),
    print: ({ moves }, style) =>
      moves.length === 0 ? `nothing to move: ${whyNone}` : movesText(moves, style),
  }
}

export const clusterSpread: ViewOf<typeof spreadCommand> = movesView('the nodes are balanced')
export const clusterRebalance: ViewOf<typeof rebalanceCommand> = movesView(
  'no root receives more messages from another node',
)

export function hasRefused(moves: readonly MoveOutcome[]): boolean {
  return moves.some(({ outcome }) => outcome === 'refused')
}

/** Those that were refused come first. */
export function movesText(moves: readonly NodeMoveResult[], style: Style): string {
  const sorted = moves.toSorted((a, b) => Number(a.fault === null) - Number(b.fault === null))
  const rest = omittedLines(moves.length - shownMax, 'more; see them with --json', style)
  return [...tableLines(sorted.slice(0, shownMax), moveColumns, style), ...rest].join('\n')
}
