// SQL over the stored entities: the tables, a statement, and its result.
import { useState } from 'react'
import { Button, call, download, Field, Form, Loaded, Page, useCommand } from '../index.ts'
import { fieldText } from '../../../commands/framework/format/field-text.ts'
import { plural } from '../data/format.ts'
import { TableCard } from '../components/table.tsx'
import type { ReactNode } from 'react'

interface Answer<Row = Record<string, unknown>> {
  readonly columns: readonly string[]
  readonly rows: readonly Row[]
}

const shownRowsMost = 500

export default function Sql(): ReactNode {
  const tables = useCommand<Answer<{ table: string; columns: string }>>('sql')
  // A statement may name people, so it stays out of the address.
  const [statement, setStatement] = useState('')
  const [answer, setAnswer] = useState<Answer>()
  const run = async (): Promise<void> => {
    setAnswer(undefined)
    setAnswer(await call<Answer>('sql', { statement }))
  }
  return (
    <Page title="SQL" description="One SELECT over all stored entities, in DuckDB's dialect">
      <Form submit="Run" disabled={statement.trim() === ''} onSubmit={run}>
        <Field label="Statement" rows={6} value={statement} onChange={setStatement} />
      </Form>
      {answer && <Result {...answer} />}
      <Loaded query={tables}>
        {({ rows }) => (
          <TableCard
            title="Tables"
            rows={rows}
            rowKey={({ table }) => table}
            empty="There is no durable entity type"
            columns={[
              { title: 'Table', cell: ({ table }) => table },
              { title: 'Columns', cell: ({ columns }) => columns },
            ]}
          />
        )}
      </Loaded>
    </Page>
  )
}

function Result({ columns, rows }: Answer): ReactNode {
  const save = (): void => download('result.jsonl', rows.map((row) => `${JSON.stringify(row)}\n`).join(''))
  const cut = rows.length > shownRowsMost ? `, of which ${shownRowsMost} are shown` : ''
  return (
    <TableCard
      title={`${plural(rows.length, 'row')}${cut}`}
      actions={<Button onClick={save}>Download</Button>}
      label="Result"
      rows={[...rows.slice(0, shownRowsMost).entries()]}
      rowKey={([at]) => String(at)}
      empty="No rows"
      columns={columns.map((title) => ({
        title,
        cell: ([, row]: [number, Answer['rows'][number]]) => fieldText(row[title]),
      }))}
    />
  )
}
