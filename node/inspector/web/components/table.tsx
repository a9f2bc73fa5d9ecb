// A sortable table, shown in pages, and a card that holds one.
import { useState } from 'react'
import { Button } from './button.tsx'
import { Card } from './layout.tsx'
import { Empty, Loaded } from './states.tsx'
import { formatNumber } from '../data/format.ts'
import type { ReactNode } from 'react'
import type { Result } from '../data/queries.ts'

export interface Column<R> {
  /** Empty for a column of buttons. */
  readonly title: string
  readonly cell: (row: R) => ReactNode
  readonly numeric?: boolean
  readonly sortBy?: (row: R) => number | string
}

interface TableProps<R> {
  readonly label: string
  /** With a query, the table also shows that it is loading or has failed. */
  readonly rows: readonly R[] | Result<readonly R[]>
  readonly columns: readonly Column<R>[]
  readonly rowKey?: (row: R) => string | number
  readonly empty?: ReactNode
  readonly isSelected?: (row: R) => boolean
}

/** The title is also the table's label, unless the table has its own. */
type Naming = { title: string; label?: string } | { title?: undefined; label: string }
type TableCardProps<R> = Omit<TableProps<R>, 'label'> & Naming & { actions?: ReactNode }

const pageSize = 50

export function Table<R>({ rows, ...table }: TableProps<R>): ReactNode {
  const query = 'data' in rows ? rows : { data: rows, error: undefined }
  return <Loaded query={query}>{(loaded) => <LoadedTable rows={loaded} {...table} />}</Loaded>
}

export function TableCard<R>({ title, actions, label, ...table }: TableCardProps<R>): ReactNode {
  return (
    <Card title={title} actions={actions} flush>
      <Table label={label ?? title ?? ''} {...table} />
    </Card>
  )
}

function LoadedTable<R>({
  label,
  rows,
  columns,
  rowKey,
  empty = 'Nothing to show',
  isSelected,
}: TableProps<R> & { rows: readonly R[] }): ReactNode {
  const [order, setOrder] = useState({ column: -1, sign: 1 })
  const [wantedPage, setPage] = useState(0)
  if (rows.length === 0) return <Empty title={empty} />
  const keyOf = columns[order.column]?.sortBy
  const sorted = keyOf ? rows.toSorted((a, b) => order.sign * compare(keyOf(a), keyOf(b))) : rows
  const lastPage = Math.ceil(rows.length / pageSize) - 1
  const page = Math.min(wantedPage, lastPage)
  const direction = order.sign > 0 ? 'ascending' : 'descending'
  return (
    <div>
      <div className="table" role="group" aria-label={`${label} table`} tabIndex={0}>
        <table aria-label={label}>
          <thead>
            <tr>
              {columns.map(({ title, numeric, sortBy }, column) => (
                <th
                  key={column}
                  className={numeric ? 'numeric' : undefined}
                  aria-sort={column === order.column ? direction : undefined}
                >
                  {sortBy ? (
                    <button
                      type="button"
                      onClick={() => setOrder({ column, sign: column === order.column ? -order.sign : 1 })}
                    >
                      {title}
                    </button>
                  ) : (
                    title || <span className="visually-hidden">Actions</span>
                  )}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {sorted.slice(page * pageSize, (page + 1) * pageSize).map((row, index) => (
              <tr key={rowKey?.(row) ?? index} aria-current={isSelected?.(row)}>
                {columns.map(({ cell, numeric }, column) => {
                  const value = cell(row)
                  return (
                    <td key={column} className={numeric ? 'numeric' : undefined}>
                      {numeric && Number.isInteger(value) ? formatNumber(value as number) : value}
                    </td>
                  )
                })}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {lastPage > 0 && (
        <div className="row end pager">
          <span className="muted">
            Page {page + 1} of {lastPage + 1}
          </span>
          <Button disabled={page === 0} onClick={() => setPage(page - 1)}>
            Previous
          </Button>
          <Button disabled={page === lastPage} onClick={() => setPage(page + 1)}>
            Next
          </Button>
        </div>
      )}
    </div>
  )
}

function compare(a: number | string, b: number | string): number {
  return typeof a === 'number' && typeof b === 'number' ? a - b : String(a).localeCompare(String(b))
}
