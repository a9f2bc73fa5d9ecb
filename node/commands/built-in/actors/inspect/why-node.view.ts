// Console output for `why NODE`.
import { dayTime } from '../../../framework/format/units.ts'
import { pairLines } from '../../../framework/format/pairs.ts'
import type { DepartureView } from '../../cluster/departure-view.ts'
import type { Style } from '../../../framework/format/style.ts'
import type { WhyNode } from './why-node.ts'

export function whyNodeText(data: WhyNode, style: Style): string {
  const { node, number, status, opinion, pending, ended } = data
  const head = pairLines(
    [
      ['node', style.paint('strong', style.safe(node, 120))],
      ['status', number === null ? 'not a member' : `${status ?? ''}, member ${number}`],
      [
        'suspected',
        opinion === null
          ? ''
          : style.paint('warning', `${opinion.evidence}, silent for ${opinion.silentMs} ms`),
      ],
      ['judged', pending.map((line) => style.safe(line, 500)).join('\n')],
    ],
    style,
  )
  if (ended.length === 0)
    return [...head, style.paint('faint', 'No departures are recorded for this node.')].join('\n')
  return [...head, ...ended.flatMap((one) => ['', endedLines(one, style).join('\n')])].join('\n')
}

/** A departure's reason, root outcomes and evidence. */
function endedLines(ended: DepartureView, style: Style): string[] {
  const { number, end, view, at, lines, by } = ended
  const [why = '', ...all] = lines
  // The decision's raw fields, from `subject` on, repeat the lines before them. Only --json shows them.
  const raw = ended.facts.findIndex(({ name }) => name === 'subject')
  const facts = raw === -1 ? all : all.slice(0, raw)
  return [
    `${style.paint('faint', dayTime(at))}  ${style.paint('strong', `member ${number} ${end}`)} in view ${view}${by === '' ? '' : `, proposed by ${style.safe(by, 120)}`}`,
    `  ${style.safe(why, 500)}`,
    `  roots: ${rootsText(ended)}`,
    ...facts.map((line) => style.paint('faint', `  ${style.safe(line, 500)}`)),
  ]
}

/** `2 rehomed, 1 waiting`. */
export function rootsText({
  rehomed,
  waiting,
  stopped,
}: Pick<DepartureView, 'rehomed' | 'waiting' | 'stopped'>): string {
  const parts = [
    rehomed === 0 ? '' : `${rehomed} rehomed`,
    waiting === 0 ? '' : `${waiting} waiting`,
    stopped === 0 ? '' : `${stopped} stopped`,
  ].filter((part) => part !== '')
  return parts.length === 0 ? 'none' : parts.join(', ')
}
