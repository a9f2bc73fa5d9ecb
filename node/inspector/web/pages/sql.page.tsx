// SQL over the stored entities: the tables, a statement, and its result.
import { useEffect, useState } from 'react'
import {
  Button,
  client,
  download,
  Field,
  Form,
  Loaded,
  Notice,
  Page,
  useCommand,
  useSession,
} from '../index.ts'
import { fieldText } from '../../../commands/framework/format/field-text.ts'
import { plainJson } from '../../../commands/framework/format/plain-json.ts'
import { plural } from '../data/format.ts'
import { TableCard } from '../components/table.tsx'
import type { ReactNode } from 'react'

interface Answer<Row = Record<string, unknown>> {
  readonly columns: readonly string[]
  readonly rows: readonly Row[]
  readonly loading?: readonly { readonly type: string; readonly loadedCount: number }[]
}

const shownRowsMost = 500
const progressEveryMs = 1_000

/** The last statement of each user of this tab. It may name people, so it stays out of the address and the storage. */
const drafts = new Map<string, string>()

export default function Sql(): ReactNode {
  const user = useSession().caller.id
  const [statement, setStatement] = useState(drafts.get(user) ?? '')
  const [answer, setAnswer] = useState<Answer>()
  const [running, setRunning] = useState<AbortController>()
  const refreshMs = running && progressEveryMs
  const tables = useCommand<Answer<{ table: string; columns: string }>>('sql', {}, { refreshMs })
  useEffect(() => () => running?.abort(), [running])
  const edit = (text: string): void => {
    drafts.set(user, text)
    setStatement(text)
  }
  const run = async (): Promise<void> => {
    const controller = new AbortController()
    const { signal } = controller
    setAnswer(undefined)
    setRunning(controller)
    try {
      const { columns, rows } = (await client().call('sql', { statement }, { signal })) as Answer
      setAnswer({ columns, rows: rows.map(plainJson) as Answer['rows'] })
    } catch (error) {
      if (!signal.aborted) throw error
    } finally {
      setRunning(undefined)
    }
  }
  return (
    <Page
      title="SQL"
      description={`One SELECT over all stored entities, in DuckDB's dialect. Quote a name that is a keyword, as in "order".`}
    >
      <Form submit="Run" disabled={statement.trim() === ''} onSubmit={run}>
        <Field label="Statement" rows={6} value={statement} onChange={edit} />
      </Form>
      {running && (
        <Notice>
          {tables.data?.loading?.map(
            ({ type, loadedCount }) => `Loading ${type}: ${loadedCount} entities so far. `,
          )}
          The statement is running. <Button onClick={() => running.abort()}>Cancel</Button>
        </Notice>
      )}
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
  const saveCsv = async (): Promise<void> => {
    const { stringify } = await import('csv-stringify/browser/esm/sync')
    const lines = [columns, ...rows.map((row) => columns.map((name) => cellOf(row[name])))]
    // The byte order mark makes Excel read it as UTF-8.
    download(
      'result.csv',
      stringify(lines, { bom: true, escape_formulas: true, record_delimiter: 'windows' }),
    )
  }
  const cut = rows.length > shownRowsMost ? `, of which ${shownRowsMost} are shown` : ''
  return (
    <TableCard
      title={`${plural(rows.length, 'row')}${cut}`}
      actions={
        <>
          <Button onClick={saveCsv}>Download CSV</Button>
          <Button onClick={save}>Download JSON</Button>
        </>
      }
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

/** A negative number is no formula, so it must not become text. */
function cellOf(value: unknown): unknown {
  return typeof value === 'number' ? value : fieldText(value)
}
