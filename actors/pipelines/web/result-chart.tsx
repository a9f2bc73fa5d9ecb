// Draws a result whose first column names each row once: lines for dates, and bars for a few labels.
import { Fragment } from 'react'
import { Chart } from 'troupe/inspector'
import { isNumeric } from './rows-table.tsx'
import type { ReactNode } from 'react'
import type { Preview } from '../execution/inspect.ts'

const barsMax = 30
const linesMax = 4
const grid = {
  display: 'grid',
  gridTemplateColumns: 'fit-content(40%) 1fr auto',
  gap: '4px 8px',
  alignItems: 'center',
}

export function ResultChart({ preview: { columns, rows, hasMore } }: { preview: Preview }): ReactNode {
  const [key, ...others] = columns
  const measures = others.filter(({ type }) => isNumeric(type)).map(({ name }) => name)
  const [measure] = measures
  if (key === undefined || measure === undefined || hasMore || rows.length < 2) return null
  const labels = rows.map((row) => row[key.name])
  if (!labels.every((label) => typeof label === 'string') || new Set(labels).size < rows.length) return null
  const valuesOf = (name: string, list = rows) =>
    list.map((row) => (row[name] === null ? null : Number(row[name])))
  const label = `${measure} by ${key.name}`
  if (key.type === 'DATE') {
    // The axis has its ticks at local midnight, so the points are there too.
    const timeOf = (row: Preview['rows'][number]): number => Date.parse(`${row[key.name] as string}T00:00`)
    const sorted = rows.toSorted((a, b) => timeOf(a) - timeOf(b))
    if (!sorted.map(timeOf).every(Number.isFinite)) return null
    return (
      <Chart
        label={label}
        times={sorted.map(timeOf)}
        formatX={(atMs) => new Date(atMs).toLocaleDateString()}
        series={measures.slice(0, linesMax).map((name) => ({ label: name, values: valuesOf(name, sorted) }))}
      />
    )
  }
  const values = valuesOf(measure).map((value) => value ?? 0)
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
            <span style={{ textAlign: 'right' }}>{rows[index]?.[measure] as string | number | null}</span>
          </Fragment>
        ))}
      </div>
    </figure>
  )
}
