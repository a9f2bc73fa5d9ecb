// Console output for `nodes`.
import { table } from '../../framework/format/view.ts'
import { tableLines } from '../../framework/format/columns.ts'
import { timeText } from '../../framework/format/units.ts'
import type { Column } from '../../framework/format/columns.ts'
import type { NodeLine, nodes as command } from './nodes.ts'
import type { Style } from '../../framework/format/style.ts'
import type { ViewOf } from '../../framework/define.ts'

const columns: readonly Column<NodeLine>[] = [
  { title: 'NODE', field: 'name', tint: 'strong' },
  { title: 'MEMBER', field: 'number', align: 'right' },
  { title: 'KIND', field: 'kind' },
  { title: 'STATUS', field: 'status', text: statusText },
  { title: 'COUNCIL', field: 'council' },
  { title: 'LINK', field: 'link' },
  {
    title: 'RTT',
    field: 'rttMs',
    align: 'right',
    text: ({ rttMs, link }) => (rttMs === null || link === 'self' ? '' : timeText(rttMs)),
  },
  {
    title: 'LOAD',
    field: 'load',
    align: 'right',
    text: ({ load }) => `${Math.round(load * 100)} %`,
  },
  { title: 'ROOTS', field: 'roots', align: 'right' },
  { title: 'ACTORS', field: 'actors', align: 'right' },
  { title: 'DEFS', field: 'definitions', align: 'right' },
  { title: 'RELEASE', field: 'release' },
  { title: 'LABELS', field: 'labels', text: ({ labels }) => labels.join(' ') },
  { title: 'ADDRESS', field: 'addresses', text: ({ addresses }) => addresses[0] ?? '' },
]

export const nodes: ViewOf<typeof command> = {
  table: table((data) => data.nodes, columns),
  print: ({ cluster, view, nodes: all }, style) =>
    [
      `${style.paint('strong', style.safe(cluster, 120))}  ${all.length} node${all.length === 1 ? '' : 's'}, view ${view}`,
      ...tableLines(all, columns, style),
    ].join('\n'),
}

/** `● up`, `‖ up, frozen`, `● up, suspected`. */
function statusText({ status, isFrozen, isSuspected }: NodeLine, { characters }: Style): string {
  const sign =
    isFrozen === true
      ? characters.status.suspended
      : characters.status[status === 'up' ? 'running' : status === 'joining' ? 'starting' : 'stopping']
  const marks = [isFrozen === true ? 'frozen' : '', isSuspected ? 'suspected' : ''].filter(
    (mark) => mark !== '',
  )
  return [`${sign} ${status}`, ...marks].join(', ')
}
