// Draws a result whose first column names each row once: lines for dates, and bars for a few labels.
import { Fragment } from 'react'
import { Chart, Grid } from 'troupe/inspector'
import { isNumeric, textOf } from './rows-table.tsx'
import type { ReactNode } from 'react'
import type { Column } from '../data/columns.ts'
import type { Preview } from '../execution/inspect.ts'

const barsMax = 30
const linesMax = 4
const midnight = /^(\d{4}-\d\d-\d\d)(?:[ T]00:00:00Z?)?$/
const grid = {
  display: 'grid',
  gridTemplateColumns: 'fit-content(40%) 1fr auto',
  gap: '4px 8px',
  alignItems: 'center',
}

export function ResultChart({ preview: { columns, rows, hasMore } }: { preview: Preview }): ReactNode {
  const [key, ...others] = columns
  const measures = others.filter(({ type }) => isNumeric(type))
  const [measure] = measures
  if (key === undefined || measure === undefined || hasMore || rows.length < 2) return null
  const labels = rows.map((row) => row[key.name])
  if (!labels.every((label) => typeof label === 'string') || new Set(labels).size < rows.length) return null
  if (/^(DATE|TIMESTAMP)/.test(key.type)) {
    // The server has converted instants to the pipeline's time zone.
    const days = rows.map((row) => ({ row, day: midnight.exec(row[key.name] as string)?.[1] ?? '' }))
    if (days.some(({ day }) => day === '')) return null
    const sorted = withGaps(days.toSorted((a, b) => a.day.localeCompare(b.day)))
    // Each measure has its own axis, because a count and an amount have different units.
    return (
      <Grid min={420}>
        {measures.slice(0, linesMax).map((column) => (
          <DayChart key={column.name} label={`${column.name} by ${key.name}`} column={column} days={sorted} />
        ))}
      </Grid>
    )
  }
  const label = `${measure.name} by ${key.name}`
  const values = rows.map((row) => Number(row[measure.name] ?? 0))
  const largest = Math.max(...values)
  const isDrawable = values.every((value) => Number.isFinite(value) && value >= 0) && largest > 0
  if (key.type !== 'VARCHAR' || rows.length > barsMax || !isDrawable) return null
  return (
    <figure aria-label={label} style={{ margin: 0 }}>
      <figcaption className="muted">{label}</figcaption>
      <div style={grid}>
        {labels.map((text, index) => (
          <Fragment key={text}>
            <span style={{ overflowWrap: 'anywhere' }}>{text}</span>
            <span
              style={{
                height: 12,
                background: 'var(--accent)',
                width: `${(100 * (values[index] ?? 0)) / largest}%`,
              }}
            />
            <span style={{ textAlign: 'right' }}>{textOf(rows[index]?.[measure.name] ?? '', measure)}</span>
          </Fragment>
        ))}
      </div>
    </figure>
  )
}

/** In daily figures, a line across a missing day would show a value for it. Weeks and months have no gaps. */
function withGaps(days: DayChartProps['days']): DayChartProps['days'] {
  const after = days.map(({ day }) => new Date(Date.parse(day) + 86_400_000).toISOString().slice(0, 10))
  if (!days.some(({ day }, index) => day === after[index - 1])) return days
  return days.flatMap((each, index) => {
    const next = after[index] ?? ''
    return (days[index + 1]?.day ?? next) === next ? [each] : [each, { day: next, row: {} }]
  })
}

const dateOf = (atMs: number): string => new Date(atMs).toLocaleDateString(undefined, { dateStyle: 'short' })

interface DayChartProps {
  readonly label: string
  readonly column: Column
  readonly days: readonly { readonly day: string; readonly row: Preview['rows'][number] }[]
}

function DayChart({ label, column, days }: DayChartProps): ReactNode {
  // The axis has its ticks at the browser's midnight, so the points are there too.
  const times = days.map(({ day }) => Date.parse(`${day}T00:00`))
  const cells = days.map(({ row }) => row[column.name] ?? null)
  const exact = new Map(
    cells.flatMap((cell) => (cell === null ? [] : [[Number(cell), textOf(cell, column)]])),
  )
  return (
    <figure style={{ margin: 0, minWidth: 0 }}>
      <figcaption className="muted">{label}</figcaption>
      <Chart
        label={label}
        times={times}
        format={(value) => exact.get(value) ?? String(value)}
        formatY={(value) => value.toLocaleString(undefined, { maximumSignificantDigits: 15 })}
        legendTime={dateOf}
        // A short range also has ticks within a day.
        formatX={(atMs) => (new Date(atMs).setHours(0, 0, 0, 0) === atMs ? dateOf(atMs) : '')}
        series={[
          {
            label: column.name,
            values: cells.map((cell) => (cell === null ? null : Number(cell))),
          },
        ]}
      />
    </figure>
  )
}
