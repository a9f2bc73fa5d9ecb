// Rows of data with their column types.
import { Table } from 'troupe/inspector'
import type { ReactNode } from 'react'
import type { Column } from '../data/columns.ts'
import type { Preview } from '../execution/inspect.ts'

export const isNumeric = (type: string): boolean => /^(\w*INT|INTEGER|DOUBLE|FLOAT|DECIMAL.*\))$/.test(type)

export function RowsTable({
  label,
  preview,
}: {
  label: string
  preview: Pick<Preview, 'columns' | 'rows'>
}): ReactNode {
  return (
    <Table
      label={label}
      rows={preview.rows}
      empty="No rows"
      columns={preview.columns.map((column) => ({
        title: column.name,
        numeric: isNumeric(column.type),
        cell: (row: Preview['rows'][number]) => <Value value={row[column.name] ?? null} column={column} />,
      }))}
    />
  )
}

/** A decimal has all the places of its type, so that money keeps its trailing zeros. */
export function textOf(value: unknown, { type, trimsZeros }: Column): string {
  const text = typeof value === 'string' ? value : JSON.stringify(value)
  const places = trimsZeros === true ? 0 : Number(/^DECIMAL\(\d+, ?(\d+)\)$/.exec(type)?.[1] ?? 0)
  const [, whole, fraction = ''] = /^(-?\d+)(?:\.(\d+))?$/.exec(text) ?? []
  return places > 0 && whole !== undefined ? `${whole}.${fraction.padEnd(places, '0')}` : text
}

function Value({ value, column }: { value: unknown; column: Column }): ReactNode {
  const text = textOf(value, column)
  return (
    <span title={column.type} className={value === null ? 'muted' : undefined}>
      {text.length > 300 ? `${text.slice(0, 300)}…` : text}
    </span>
  )
}
