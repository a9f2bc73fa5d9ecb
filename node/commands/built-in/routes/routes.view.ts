// Console output for `routes` and `reroute`.
import { countText, percentText, sizeText, timeText } from '../../framework/format/units.ts'
import { tableLines } from '../../framework/format/columns.ts'
import { table } from '../../framework/format/view.ts'
import type { Column } from '../../framework/format/columns.ts'
import type { RelayLine, routes as routesCommand } from './routes.ts'
import type { RouteLine } from '../../admin/statistics/statistics.ts'
import type { reroute as rerouteCommand } from './reroute.ts'
import type { ViewOf } from '../../framework/define.ts'

const columns: readonly Column<RouteLine>[] = [
  { title: 'NODE', field: 'node', tint: 'strong' },
  { title: 'TO', field: 'to', tint: 'strong' },
  { title: 'PATH', field: 'state', text: pathText },
  {
    title: 'RTT',
    field: 'rttMs',
    align: 'right',
    text: ({ rttMs }) => (rttMs === null ? '' : timeText(rttMs)),
  },
  {
    title: 'LOSS',
    field: 'loss',
    align: 'right',
    text: ({ loss }) => (loss === null ? '' : percentText(loss)),
  },
  { title: 'SWITCHES', field: 'switches', align: 'right' },
  { title: 'DIRECT LINK', field: 'directRttMs', text: directText },
]

export const routes: ViewOf<typeof routesCommand> = {
  table: table((data) => data.routes, columns),
  print: ({ routes: all, relays }, style) =>
    [
      ...(all.length === 0 ? [style.paint('faint', 'No routes to show.')] : tableLines(all, columns, style)),
      ...relays
        .filter(({ connections, throttledBytes }) => connections > 0 || throttledBytes > 0)
        .map((relay) => `${style.safe(relay.node, 120)} ${relayText(relay)}`),
    ].join('\n'),
}

export const reroute: ViewOf<typeof rerouteCommand> = {
  print: ({ routes: all }, style) =>
    all.map((line) => style.safe(`${line.node} to ${line.to}: ${pathText(line)}`, 500)).join('\n'),
}

function relayText({ connections, bytes, throttledBytes, bytesPerSecond }: RelayLine): string {
  const text = `relays ${countText(connections, 'connection')} and has forwarded ${sizeText(bytes)}.`
  return throttledBytes > 0
    ? `${text} Its quota of ${sizeText(bytesPerSecond)}/s has delayed ${sizeText(throttledBytes)}.`
    : text
}

function pathText({ state, via, pinnedMs, isCompressed }: RouteLine): string {
  const path = state === 'routed' ? `via ${via.join(', ')}` : state
  const notes = [
    ...(pinnedMs > 0 ? [`pinned for ${timeText(pinnedMs)}`] : []),
    ...(isCompressed ? ['compressed'] : []),
  ]
  return notes.length === 0 ? path : `${path} (${notes.join(', ')})`
}

function directText({ state, directRttMs, directLoss }: RouteLine): string {
  if (state === 'direct' || state === 'relayed') return 'in use'
  return directRttMs === null ? 'down' : `${timeText(directRttMs)}, ${percentText(directLoss ?? 0)} loss`
}
