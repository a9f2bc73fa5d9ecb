// Console output for `top`.
import { actorColumns, withPlace } from '../../../framework/format/actor-columns.ts'
import { tableLines } from '../../../framework/format/columns.ts'
import { table } from '../../../framework/format/view.ts'
import { countText, dayTime, timeText } from '../../../framework/format/units.ts'
import type { Sample } from '../../../../features/sampler.ts'
import type { Placed } from '../../../framework/dispatch/location.ts'
import type { Frame, top as command } from './top.ts'
import type { Column } from '../../../framework/format/columns.ts'
import type { Style } from '../../../framework/format/style.ts'
import type { ViewOf } from '../../../framework/define.ts'

type Row = Sample & Placed

const columns: readonly Column<Row>[] = [
  ...(actorColumns.slice(0, 4) as readonly Column<Row>[]),
  {
    title: 'WAIT',
    field: 'waitMs',
    align: 'right',
    text: ({ waitMs }) => (waitMs === 0 ? '' : timeText(waitMs)),
  },
  { title: 'RATE/S', field: 'rate', align: 'right' },
  {
    title: 'CPU',
    field: 'cpuShare',
    align: 'right',
    text: ({ cpuShare }) => (cpuShare === 0 ? '' : `${(cpuShare * 100).toFixed(1)} %`),
  },
  ...(actorColumns.slice(4, 6) as readonly Column<Row>[]),
]

export const top: ViewOf<typeof command> = {
  table: table(({ rows }) => rows, columns),
  print: frameText,
  screen: (frame, style) => `${frameText(frame, style)}\n\n${style.paint('faint', 'q quits')}`,
  suit: (input, style) => (style.isTerminal || input.count !== undefined ? input : { ...input, once: true }),
}

function frameText(frame: Frame, style: Style): string {
  const { node, nodes, at, actors, rate, restarts, deadLetters, sort, rows } = frame
  const head = `${style.paint('strong', style.safe(nodes === undefined ? node : nodes.join(' '), 200))}  ${dayTime(at).slice(0, 8)}  ${countText(actors, 'actor')}, ${rate} messages/s, ${countText(restarts, 'restart')}, ${countText(deadLetters, 'dead letter')}`
  return [
    head,
    style.paint('faint', `by ${sort}`),
    ...tableLines(rows, withPlace(columns, rows), style),
  ].join('\n')
}
