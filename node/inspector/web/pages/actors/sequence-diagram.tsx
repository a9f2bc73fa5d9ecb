// Draws a trace with one lane per actor and one arrow per message.
import { formatDuration, plural, shorten } from '../../data/format.ts'
import { readablePath } from '../../../../commands/framework/format/readable-path.ts'
import type { MessageSpan } from '../../../../commands/admin/tracing/span-recorder.ts'
import type { ReactNode } from 'react'

const laneWidth = 180
const rowHeight = 42
const margin = { left: 70, top: 84 }

export function SequenceDiagram({ spans }: { spans: readonly MessageSpan[] }): ReactNode {
  const lanes = [...new Set(spans.flatMap(({ from, to }) => [from, to]))]
  const nodes = new Map(spans.map(({ to, node }) => [to, node]))
  const xOf = (path: string): number => margin.left + (lanes.indexOf(path) + 0.5) * laneWidth
  const width = margin.left + lanes.length * laneWidth + 60
  const height = margin.top + spans.length * rowHeight - 10
  const originMs = spans[0]?.startMs ?? 0
  return (
    <div className="sequence" tabIndex={0}>
      <svg
        viewBox={`0 0 ${width} ${height}`}
        style={{ minWidth: 0.8 * width, maxWidth: width }}
        role="img"
        aria-label={`Sequence diagram of ${plural(spans.length, 'message')}`}
      >
        {lanes.map((path) => (
          <g key={path} transform={`translate(${xOf(path)})`}>
            <title>{path}</title>
            <line y1={44} y2={height} />
            <rect x={8 - laneWidth / 2} y={1} width={laneWidth - 16} height={44} rx={8} />
            <text y={nodes.has(path) ? 20 : 27} fontWeight={600}>
              {shorten(readablePath(path) || 'caller', 22)}
            </text>
            <text y={36}>{nodes.get(path)}</text>
          </g>
        ))}
        {spans.map(({ id, from, to, message, startMs, tookMs, error }, row) => (
          <g
            key={id}
            className={error ? 'tone-bad' : 'tone-info'}
            transform={`translate(0 ${margin.top + row * rowHeight})`}
          >
            <text className="elapsed" x={margin.left} y={4}>
              +{formatDuration(Math.max(0, startMs - originMs))}
            </text>
            <path d={arrow(xOf(from), xOf(to))} />
            <text x={xOf(to) + (xOf(from) < xOf(to) ? -laneWidth : laneWidth) / 2} y={-7}>
              {shorten(message, 16)} · {error || formatDuration(tookMs)}
            </text>
          </g>
        ))}
      </svg>
    </div>
  )
}

function arrow(from: number, to: number): string {
  const back = from < to ? -7 : 7
  const shaft = from === to ? 'h30 v14 h-30' : `H${to}`
  return `M${from} 0 ${shaft} m${back} -4 l${-back} 4 l${back} 4`
}
