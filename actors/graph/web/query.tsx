// Runs a pattern query and shows its rows.
import { Fragment, useState } from 'react'
import { Button, Card, Field, Form, Loaded, Notice, Row, Stack, Table, useCommand } from 'troupe/inspector'
import { NoteLink } from './parts.tsx'
import type { ReactNode } from 'react'
import type { Query, QueryResult } from '../query/query.ts'

const examples: Record<string, Query> = {
  'Nodes by type': { match: [{ node: 'a' }], select: ['a.type', 'count(*)'], order: ['-count(*)'] },
  'Most connected': {
    match: [{ from: 'a', to: 'b', undirected: true }],
    select: ['a', 'a.title', 'count(distinct b)'],
    order: ['-count(distinct b)'],
    limit: 10,
  },
  'Shortest path': {
    match: [{ from: 'a', to: 'b', undirected: true, shortest: 'path' }],
    where: [
      ['a.title', '=', 'Start'],
      ['b.title', '=', 'End'],
    ],
    select: ['path', 'path.length'],
  },
}

function exampleText(name: string): string {
  const lines = Object.entries(examples[name] ?? {}).map(
    ([key, value]) => `  "${key}": ${JSON.stringify(value)}`,
  )
  return `{\n${lines.join(',\n')}\n}`
}

export function QueryView(): ReactNode {
  const [text, setText] = useState(exampleText('Nodes by type'))
  const [run, setRun] = useState<{ query: Query; number: number }>()
  const start = (query: Query): void => setRun({ query, number: (run?.number ?? 0) + 1 })
  return (
    <Stack>
      <Card title="Pattern query">
        <Form submit="Run" onSubmit={() => start(JSON.parse(text) as Query)}>
          <Field
            label="Example"
            options={Object.keys(examples)}
            onChange={(name) => setText(exampleText(name))}
          />
          <Field label="Query as JSON" rows={8} value={text} onChange={setText} />
        </Form>
      </Card>
      {run && <Rows key={run.number} query={run.query} onPage={start} onCancel={() => setRun(undefined)} />}
    </Stack>
  )
}

interface RowsProps {
  readonly query: Query
  readonly onPage: (query: Query) => void
  /** Removes the component, which cancels its command. */
  readonly onCancel: () => void
}

function Rows({ query, onPage, onCancel }: RowsProps): ReactNode {
  const result = useCommand<QueryResult>('graph query', { query })
  const offset = result.data?.next ?? undefined
  const actions = (
    <Row>
      {result.isLoading && <Button onClick={onCancel}>Cancel</Button>}
      {offset !== undefined && (
        <Button onClick={() => onPage({ ...query, offset })}>Rows from {offset + 1}</Button>
      )}
    </Row>
  )
  return (
    <Card flush title="Result" actions={actions}>
      {result.data?.warning !== undefined && <Notice tone="warn">{result.data.warning}</Notice>}
      <Loaded query={result}>
        {({ rows }) => (
          <Table
            label="Result"
            rows={rows}
            empty="No rows match"
            columns={Object.keys(rows[0] ?? {}).map((name) => ({
              title: name,
              numeric: typeof rows[0]?.[name] === 'number',
              cell: (row: Record<string, unknown>) => cellOf(row[name], namesNodes(query, name)),
            }))}
          />
        )}
      </Loaded>
    </Card>
  )
}

function namesNodes({ match }: Query, name: string): boolean {
  return match.some((each) =>
    ('node' in each ? [each.node] : [each.from, each.to, each.shortest]).includes(name),
  )
}

function cellOf(value: unknown, isNodes: boolean): ReactNode {
  if (!isNodes) return typeof value === 'string' || value === null ? value : JSON.stringify(value)
  return ([value].flat() as string[]).map((id, index) => (
    <Fragment key={id}>
      {index > 0 && ' → '}
      <NoteLink id={id} />
    </Fragment>
  ))
}
