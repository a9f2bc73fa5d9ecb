// Rows of data with their column types.
import { Table } from 'troupe/inspector'
import type { ReactNode } from 'react'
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
      columns={preview.columns.map(({ name, type }) => ({
        title: name,
        numeric: isNumeric(type),
        cell: (row: Preview['rows'][number]) => <Value value={row[name] ?? null} type={type} />,
      }))}
    />
  )
}

function Value({ value, type }: { value: unknown; type: string }): ReactNode {
  const text = typeof value === 'string' ? value : JSON.stringify(value)
  return (
    <span title={type} className={value === null ? 'muted' : undefined}>
      {text.length > 300 ? `${text.slice(0, 300)}…` : text}
    </span>
  )
}
