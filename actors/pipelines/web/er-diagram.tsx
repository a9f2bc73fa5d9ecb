// The tables of a source with their relationships, and the columns of the selected one.
import { useState } from 'react'
import { Graph, Stack, Table } from 'troupe/inspector'
import type { ReactNode } from 'react'
import type { TableSchema } from '../connectors/connector.ts'

interface DiagramTable extends TableSchema {
  readonly foreignKeys: readonly (TableSchema['foreignKeys'][number] & { readonly isInferred?: boolean })[]
}

export function ErDiagram({
  tables,
  onSelect,
}: {
  tables: readonly DiagramTable[]
  onSelect?: (table: string) => void
}): ReactNode {
  const [selected, setSelected] = useState<string>()
  const table = tables.find(({ name }) => name === selected) ?? tables[0]
  return (
    <Stack>
      <Graph
        label="Tables and foreign keys"
        height={tables.length > 4 ? 440 : 220}
        nodes={tables.map(({ name, columns }) => ({
          id: name,
          label: name,
          detail: `${columns.length} columns`,
        }))}
        edges={tables.flatMap(({ name, foreignKeys }) =>
          foreignKeys.map((key) => ({
            from: name,
            to: key.table,
            label: key.columns.join(', '),
            dashed: key.isInferred,
          })),
        )}
        selected={table?.name}
        onSelect={(name) => {
          setSelected(name)
          onSelect?.(name)
        }}
      />
      {table && (
        <Table
          label={`Columns of ${table.name}`}
          rows={table.columns}
          columns={[
            { title: `Column of ${table.name}`, cell: ({ name }) => name },
            { title: 'Type', cell: ({ type, isNullable }) => (isNullable ? type : `${type} NOT NULL`) },
            { title: 'Key', cell: ({ name }) => keysOf(table, name) },
          ]}
        />
      )}
    </Stack>
  )
}

function keysOf({ primaryKey, foreignKeys }: TableSchema, column: string): string {
  const targets = foreignKeys
    .filter(({ columns }) => columns.includes(column))
    .map(({ table, columns, references }) => `→ ${table}.${references[columns.indexOf(column)]}`)
  return [...(primaryKey.includes(column) ? ['primary'] : []), ...targets].join(', ')
}
