// Console output for `cluster upgrade` and `cluster rollback`.
import { hasRefused, moveColumns, movesText } from '../../placement/node-moves.view.ts'
import { table } from '../../../framework/format/view.ts'
import { failureRate } from '../../../../../runtime/cell/diagnostics/regression.ts'
import { hasFailed } from './canary-monitor.ts'
import { timeText } from '../../../framework/format/units.ts'
import type { NodeMoveResult } from '../../placement/node-moves.ts'
import type { IrreversibleMove } from '../../placement/dry-run.ts'
import type { Style } from '../../../framework/format/style.ts'
import type { Tally } from '../../../../../runtime/cell/diagnostics/accounting.ts'
import type { UpgradeResult, clusterUpgrade as command } from './cluster-upgrade.ts'
import type { clusterRollback as rollbackCommand } from './cluster-rollback.ts'
import type { ShiftResult } from './shard-shifts.ts'
import type { ViewOf } from '../../../framework/define.ts'

/** Maximum irreversible roots listed. */
const shownMax = 10

export const clusterUpgrade: ViewOf<typeof command> = {
  question: ({ oneWay }, style) =>
    oneWay.length === 0 ? undefined : `${oneWayLines(oneWay, style).join('\n')}\nMove anyway?`,
  table: table(({ moves }) => moves, moveColumns),
  hasLastWord: true,
  isNo: (upgraded) =>
    hasRefused(upgraded.moves) ||
    upgraded.shards.some(isIncomplete) ||
    hasFailed(upgraded) ||
    isUnproven(upgraded) ||
    upgraded.wasInterrupted,
  print(upgraded, style) {
    const { percent, moves, shards, oneWay, wasInterrupted, back, shardsBack } = upgraded
    if (moves.length + shards.length + upgraded.watchedMs === 0 && !hasFailed(upgraded))
      return `nothing to move: ${percent} % already run the newest code`
    return [
      ...movedLines(moves, shards, style),
      ...oneWayLines(oneWay, style),
      ...verdictLines(upgraded, style),
      ...movedLines(back, shardsBack, style),
      ...(wasInterrupted ? [interruptedLine(upgraded, style)] : []),
    ].join('\n')
  },
}

export const clusterRollback: ViewOf<typeof rollbackCommand> = {
  table: table(({ moves }) => moves, moveColumns),
  isNo: ({ moves, shards }) => hasRefused(moves) || shards.some(isIncomplete),
  print: ({ moves, shards, withdrawn = [] }, style) =>
    moves.length + shards.length === 0
      ? 'nothing to move: all roots already run the oldest code of the running nodes. To go back further, start a node with the earlier release'
      : [
          ...movedLines(moves, shards, style),
          ...withdrawn.map(
            (type) => `The older code lacks ${type}. Its records stay, and messages to it wait.`,
          ),
        ].join('\n'),
}

function isIncomplete({ problem }: ShiftResult): boolean {
  return problem !== null
}

function movedLines(
  moves: readonly NodeMoveResult[],
  shards: readonly ShiftResult[],
  style: Style,
): string[] {
  const shardLines = shards.map(({ types, from, to, planned, moved, problem }) => {
    const count = moved === 0 && problem === null ? `would move ${planned}` : `moved ${moved} of ${planned}`
    const line = `${count} shards of ${types.join(', ')} from ${from.join(', ')} to ${to.join(', ')}`
    return problem === null
      ? style.safe(line, 1_000)
      : style.paint('bad', style.safe(`${line}: ${problem}`, 1_000))
  })
  return [...(moves.length === 0 ? [] : [movesText(moves, style)]), ...shardLines]
}

function isUnproven({ watchedMs, tried, unanswered }: UpgradeResult): boolean {
  return watchedMs > 0 && (tried.length === 0 || unanswered.length > 0)
}

function verdictLines(upgraded: UpgradeResult, style: Style): string[] {
  const { watchedMs, failing, worse, slower, tried, untried, unanswered, wasInterrupted } = upgraded
  const { ok, failed, more } = style.characters
  const watched = `watched for ${timeText(watchedMs)}`
  const bad = [
    ...(failing.length === 0 ? [] : [`${style.safe(failing.join(', '), 1_000)} failed`]),
    ...slower.map((name) => `${style.safe(name)} has become more than four times as slow`),
    ...worse.map(
      ({ definition, before, since }) =>
        `failure rate of ${style.safe(definition)} rose to ${percentText(since)} from ${percentText(before)}`,
    ),
  ]
  if (bad.length > 0) return bad.map((what) => style.paint('bad', `${failed} ${watched}: ${what}`))
  if (wasInterrupted || watchedMs === 0) return []
  const lacking = `no request has succeeded for ${style.safe([...untried, ...unanswered].join(', '), 1_000) || 'the new version'}`
  if (isUnproven(upgraded))
    return [
      style.paint(
        'warning',
        `${more} ${watched}: untried: ${lacking}. What has moved stays; send it requests, or undo with "cluster rollback"`,
      ),
    ]
  if (untried.length === 0) return [style.paint('good', `${ok} ${watched}: no regression`)]
  return [
    style.paint(
      'warning',
      `${more} ${watched}: no regression in ${style.safe(tried.join(', '), 1_000)}; untried: ${lacking}`,
    ),
  ]
}

function percentText(tally: Tally): string {
  return `${Math.round(failureRate(tally) * 1_000) / 10} %`
}

/** An interrupted upgrade is not rolled back. */
function interruptedLine({ moves, shards, back, watchedMs }: UpgradeResult, style: Style): string {
  const moved = countOf(moves) - countOf(back) + shards.reduce((sum, shift) => sum + shift.moved, 0)
  const how =
    moved === 0
      ? 'nothing has moved'
      : `${moved} ${moved === 1 ? 'has' : 'have'} moved and ${moved === 1 ? 'stays' : 'stay'}; rerun the command to continue, or undo with "cluster rollback" or "move"`
  return style.paint('warning', `${style.characters.more} interrupted after ${timeText(watchedMs)}: ${how}`)
}

function countOf(moves: readonly NodeMoveResult[]): number {
  return moves.filter(({ outcome }) => outcome === 'moved').length
}

/** Lists the roots that cannot be rolled back, with reasons. */
function oneWayLines(oneWay: readonly IrreversibleMove[], style: Style): string[] {
  if (oneWay.length === 0) return []
  const { more } = style.characters
  const left = oneWay.length - shownMax
  return [
    style.paint('warning', `${more} ${oneWay.length} cannot be rolled back:`),
    ...oneWay
      .slice(0, shownMax)
      .map(({ path, fault }) => `  ${style.safe(path, 600)}  ${style.safe(fault.message, 500)}`),
    ...(left > 0 ? [style.paint('faint', `  ${more} ${left} more; see them with --json`)] : []),
  ]
}
