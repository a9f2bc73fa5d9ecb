// Console output for `audit`.
import { pairLines } from '../../framework/format/pairs.ts'
import type { AuditResult, audit as command } from './audit.ts'
import type { ViewOf } from '../../framework/define.ts'

/** Extra rows for a node with worker threads. */
function threadPairs({ onTheWay, threads, lostThreads, silent = [] }: AuditResult): [string, string][] {
  if (onTheWay === undefined) return []
  return [
    ['in transit', `${onTheWay} between ${threads} threads`],
    ['lost', lostThreads === 0 ? '' : `${lostThreads} threads and their counters`],
    ['no response', silent.length === 0 ? '' : `threads ${silent.join(', ')}`],
  ]
}

export const audit: ViewOf<typeof command> = {
  isNo: ({ isBalanced }) => !isBalanced,
  print(counters, style) {
    const { accepted, handled, waiting, stashed, inHand, dead, refused, actors, deadLetters, differences } =
      counters
    const { ok, failed } = style.characters
    const verdict = counters.isBalanced
      ? style.paint('good', `${ok} every message is accounted for`)
      : style.paint('bad', `${failed} ${differences.length} sums do not reconcile`)
    const reasons = Object.entries(deadLetters).map(([reason, count]) => `${count} ${reason}`)
    return [
      verdict,
      ...pairLines(
        [
          [
            'accepted',
            `${accepted} = ${handled} handled + ${waiting} waiting + ${stashed} stashed + ${inHand} in progress + ${dead} dead`,
          ],
          ['refused', String(refused)],
          ['actors', String(actors)],
          ['dead letters', reasons.join(', ')],
          ...threadPairs(counters),
        ],
        style,
      ),
      ...differences.map((difference) => `  ${style.safe(difference, 500)}`),
    ].join('\n')
  },
}
