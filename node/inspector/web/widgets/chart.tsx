// A time-series line chart, with a legend that shows the latest or hovered values.
import 'uplot/dist/uPlot.min.css'
import Plot from 'uplot'
import { useEffect, useRef, useState } from 'react'
import { formatBytes, formatNumber, formatTime } from '../data/format.ts'
import { isDark, themeValue } from '../data/theme.ts'
import { useStore } from '../data/store.ts'
import type { ReactNode } from 'react'

interface Marker {
  readonly atMs: number
  readonly label: string
  readonly tone?: 'bad' | 'info' | 'neutral'
}

export interface ChartProps {
  readonly label: string
  /** Milliseconds since the epoch, ascending. */
  readonly times: readonly number[]
  /** Null leaves a gap. */
  readonly series: readonly { readonly label: string; readonly values: readonly (number | null)[] }[]
  /** Events, drawn as vertical lines and listed in the legend. */
  readonly markers?: readonly Marker[]
  readonly format?: (value: number) => string
  /** Labels the value axis. Default: `format`. */
  readonly formatY?: (value: number) => string
  /** Labels the time axis. Default: the time of day. */
  readonly formatX?: (atMs: number) => string
  /** Names the time of the legend's values. */
  readonly legendTime?: (atMs: number) => string
  readonly height?: number
}

const colors = ['#7268f0', '#0ea5a0', '#e08a1e', '#e0559b', '#3b96e8', '#7da52b', '#8b93a3']
const colorOf = (index: number): string => colors[index % colors.length] as string
const powersOfTwo = Array.from({ length: 50 }, (_, power) => 2 ** power)
const spanSeconds = 30
const legendMarkers = 4
const markerColors = { bad: 'bad', info: 'accent', neutral: 'muted' } as const

export default function Chart({
  label,
  times,
  series,
  markers,
  format = formatNumber,
  formatY = format,
  formatX = formatTime,
  legendTime,
  height = 170,
}: ChartProps): ReactNode {
  const element = useRef<HTMLDivElement>(null)
  const plot = useRef<Plot>(undefined)
  const [hovered, setHovered] = useState<number>()
  const dark = useStore(isDark)
  const shown = markers?.filter(({ atMs }) => atMs >= (times[0] ?? Infinity)) ?? []
  const drawn = useRef(shown)

  useEffect(() => {
    const parent = element.current as HTMLElement
    const axis = { stroke: themeValue('muted'), font: `11px ${themeValue('sans')}`, ticks: { show: false } }
    const options: Plot.Options = {
      width: parent.clientWidth,
      height,
      legend: { show: false },
      cursor: { y: false, drag: { x: false } },
      hooks: {
        setCursor: [({ cursor }) => setHovered(cursor.idx ?? undefined)],
        draw: [(self) => drawMarkers(self, drawn.current)],
      },
      scales: {
        x: { range: ({ data: [seconds] }) => timeRange(seconds, drawn.current) },
        y: { range: (_, min, max) => [Math.min(0, min), max > 0 ? max * 1.15 : 1] },
      },
      axes: [
        {
          ...axis,
          size: 24,
          space: 110,
          grid: { show: false },
          values: (_, ticks) => ticks.map((tick) => formatX(tick * 1_000)),
        },
        {
          ...axis,
          size: (_, labels) => axisWidthOf(labels),
          ...(format === formatBytes ? { incrs: powersOfTwo } : {}),
          grid: { stroke: themeValue('border'), width: 1 },
          values: (_, ticks) => ticks.map((tick) => formatY(tick)),
        },
      ],
      series: [
        {},
        ...series.map((_, index) => ({
          stroke: colorOf(index),
          fill: series.length === 1 ? `${colorOf(index)}18` : 'transparent',
          width: 1.75,
          points: { show: false, filter: isolatedPoints, size: 5, fill: colorOf(index) },
        })),
      ],
    }
    const created = new Plot(options, undefined, parent)
    const observer = new ResizeObserver(() => created.setSize({ width: parent.clientWidth, height }))
    observer.observe(parent)
    plot.current = created
    return () => {
      observer.disconnect()
      created.destroy()
    }
  }, [dark, height, series.length])

  useEffect(() => {
    drawn.current = shown
    plot.current?.setData([times.map((ms) => ms / 1_000), ...series.map(({ values }) => [...values])])
  }, [dark, height, times, series, markers])

  return (
    <div>
      <div ref={element} className="chart" style={{ height }} role="img" aria-label={label} />
      <div className="legend">
        {series.map(({ label: name, values }, index) => {
          const value = values.at(hovered ?? -1)
          return (
            <span key={name}>
              <i style={{ background: colorOf(index) }} />
              {name}
              {legendTime && ` on ${legendTime(times.at(hovered ?? -1) ?? 0)}:`}{' '}
              <b>{typeof value === 'number' ? format(value) : '–'}</b>
            </span>
          )
        })}
      </div>
      {shown.length > 0 && (
        <div className="legend markers">
          {shown.length > legendMarkers && <span>{shown.length - legendMarkers} earlier</span>}
          {shown.slice(-legendMarkers).map(({ atMs, label: text, tone = 'neutral' }) => (
            <span key={`${atMs} ${text}`} className={`tone-${tone}`}>
              <i />
              {formatTime(atMs)} {text}
            </span>
          ))}
        </div>
      )}
    </div>
  )
}

/** Wide enough for the longest label, at about 7 pixels for each character. uPlot first asks without labels. */
function axisWidthOf(labels: readonly string[] | null): number {
  return Math.max(64, ...(labels ?? []).map((label) => 7 * label.length + 16))
}

function drawMarkers(plot: Plot, markers: readonly Marker[]): void {
  const { ctx, bbox } = plot
  ctx.save()
  ctx.lineWidth = 1.5 * devicePixelRatio
  ctx.setLineDash([4 * devicePixelRatio, 3 * devicePixelRatio])
  for (const { atMs, tone = 'neutral' } of markers) {
    const x = plot.valToPos(atMs / 1_000, 'x', true)
    ctx.strokeStyle = themeValue(markerColors[tone])
    ctx.beginPath()
    ctx.moveTo(x, bbox.top)
    ctx.lineTo(x, bbox.top + bbox.height)
    ctx.stroke()
  }
  ctx.restore()
}

/** A value between two gaps has no line. */
function isolatedPoints({ data }: Plot, series: number): number[] {
  const has = (index: number): boolean => typeof data[series]?.[index] === 'number'
  return [...data[0].keys()].filter((index) => has(index) && !has(index - 1) && !has(index + 1))
}

function timeRange(seconds: Plot.AlignedData[0], markers: readonly Marker[]): [number, number] {
  const end = Math.max(seconds.at(-1) ?? Date.now() / 1_000, ...markers.map(({ atMs }) => atMs / 1_000))
  return [Math.min(seconds[0] ?? end, end - spanSeconds), end]
}
