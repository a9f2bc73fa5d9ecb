// Console output for `why`.
import { isOfNode } from './why.ts'
import { whyNodeText } from './why-node.view.ts'
import { remarks } from '../../../framework/format/actor-columns.ts'
import { tableLines } from '../../../framework/format/columns.ts'
import { letterColumns } from '../../dead-letters/dead.view.ts'
import { exitText } from '../../../framework/format/exit-text.ts'
import { eventText } from '../../../framework/format/event-text.ts'
import { pairLines } from '../../../framework/format/pairs.ts'
import { timeText } from '../../../framework/format/units.ts'
import type { SupervisionView, LastFault, Why, why as command } from './why.ts'
import type { Style } from '../../../framework/format/style.ts'
import type { ViewOf } from '../../../framework/define.ts'

export const why: ViewOf<typeof command> = {
  print: (data, style) => (isOfNode(data) ? whyNodeText(data, style) : whyText(data, style)),
}

function whyText(data: Why, style: Style): string {
  const { fault, care, events, letters } = data
  const parts = [
    pairLines(
      [
        ['actor', style.paint('strong', style.safe(data.path, 600))],
        ['status', statusText(data, style)],
        ['node', style.safe(data.node ?? '', 120)],
        ['thread', data.thread === undefined ? '' : String(data.thread)],
        [
          'last fault',
          fault === null
            ? data.status === 'passivated'
              ? 'none in memory; earlier ones are in the logs'
              : 'none'
            : faultLines(fault, style),
        ],
        ['problems', (data.problems ?? []).map((line) => style.safe(line, 800)).join('\n')],
        ['supervision', care === null ? '' : supervisionText(care, style)],
      ],
      style,
    ),
    section(
      'Events',
      events.map((event) => eventText(event, style)),
      style,
    ),
    section('Dead letters', tableLines(letters, letterColumns, style, 2), style),
  ]
  return parts.flat().join('\n')
}

function section(title: string, lines: readonly string[], style: Style): string[] {
  return lines.length === 0 ? [] : ['', style.paint('faint', title), ...lines.map((line) => `  ${line}`)]
}

function statusText(data: Why, style: Style): string {
  if (data.exit !== null) return exitText(data.exit, style)
  const notes = remarks(data, style)
  return `${style.status(data.status)}${notes === '' ? '' : `, ${notes}`}`
}

function faultLines({ code, message, hint, stack }: LastFault, style: Style): string {
  return [
    `${style.paint('bad', style.safe(code))}: ${style.safe(message, 500)}`,
    ...stack.map((line) => style.paint('faint', `  ${style.safe(line, 300)}`)),
    ...(hint === '' ? [] : [`${style.characters.arrow} ${style.safe(hint, 500)}`]),
  ].join('\n')
}

function supervisionText(care: SupervisionView, style: Style): string {
  const { supervisor, strategy, restart, intensity, periodMs, spent, left, budget, backoff, attempt } = care
  const lines = [`${restart}, by ${style.safe(supervisor, 600)} (${strategy})`]
  if (backoff === null) {
    const whose = budget === 'each' ? 'it' : 'all its siblings'
    lines.push(
      `${spent} of ${intensity} restarts spent within ${timeText(periodMs)}, ${left} left for ${whose}`,
    )
  } else {
    lines.push(`backoff ${timeText(backoff.minMs)} to ${timeText(backoff.maxMs)}, attempt ${attempt}`)
  }
  return lines.join('\n')
}
