// The stored entities of a type, by key or by the fields of their index.
import {
  ActorLink,
  formatTime,
  Link,
  navigate,
  Card,
  Empty,
  Field,
  Form,
  Loaded,
  Notice,
  Page,
  parseJson,
  Table,
  useCommand,
  useUrlState,
} from '../index.ts'
import { fieldText } from '../../../commands/framework/format/field-text.ts'
import { Pager, useCursors } from './pager.tsx'
import { plural } from '../data/format.ts'
import { entityPath } from '../../../../runtime/contracts/entity-key.ts'
import { useThrottled } from '../data/throttle.ts'
import { UnindexedNotice } from './unindexed-notice.tsx'
import type { EntityList } from '../../entities.ts'
import type { QueryResult } from '../../../../runtime/contracts/query.ts'
import type { ReactNode } from 'react'

interface Types {
  /** Those with an index. */
  readonly types: readonly string[]
  readonly durable: readonly string[]
}

export default function Entities(): ReactNode {
  const query = useCommand<Types>('inspector indexes')
  return (
    <Page
      title="Entities"
      description="All stored entities, whether or not they are in memory"
      actions={<Link page="journal">All durable actors</Link>}
    >
      <Loaded query={query}>
        {(all) =>
          all.durable.length === 0 ? <Empty title="There is no durable entity type" /> : <Browser {...all} />
        }
      </Loaded>
    </Page>
  )
}

function Browser({ types, durable }: Types): ReactNode {
  const [type] = useUrlState('type', durable[0])
  const [key, setKey] = useUrlState('key')
  const prefix = useThrottled(key, 200) || undefined
  return (
    <>
      <Form
        inline
        submit="Open"
        disabled={key === ''}
        onSubmit={() => navigate('actor', { path: entityPath({ name: type }, key) })}
      >
        <Field
          label="Type"
          options={durable}
          value={type}
          onChange={(chosen) => navigate('query', { type: chosen })}
        />
        <Field label="Key, or its start" type="search" value={key} onChange={setKey} />
      </Form>
      {types.includes(type) && prefix === undefined ? (
        <Results key={type} type={type} />
      ) : (
        <ByKey key={type} type={type} prefix={prefix} />
      )}
    </>
  )
}

function ByKey(filter: { type: string; prefix: string | undefined }): ReactNode {
  const cursors = useCursors(filter)
  const query = useCommand<EntityList>('inspector entities', { ...filter, after: cursors.after })
  return (
    <Loaded query={query}>
      {({ rows, next }) => (
        <Card flush>
          <Table
            label="Entities"
            rows={rows}
            rowKey={({ path }) => path}
            empty="No entity matches"
            columns={[
              {
                title: 'Entity',
                cell: ({ path, problem }) => (
                  <>
                    <ActorLink path={path} /> {problem}
                  </>
                ),
              },
              { title: 'Last written', cell: ({ atMs }) => <time>{formatTime(atMs)}</time> },
            ]}
          />
          <Pager cursors={cursors} next={next} />
        </Card>
      )}
    </Loaded>
  )
}

function Results({ type }: { type: string }): ReactNode {
  const [where, setWhere] = useUrlState('where', '{}')
  const [order, setOrder] = useUrlState('order')
  const filter = {
    type,
    where: parsed(where),
    orderBy: order.slice(1) || undefined,
    descending: order.startsWith('-'),
  }
  const cursors = useCursors(filter)
  // Counting all entities would take time in proportion to their number.
  const input = { ...filter, after: cursors.after, count: where !== '{}', allowIncomplete: true }
  const query = useCommand<
    QueryResult<Record<string, unknown>> & { readonly building?: string; readonly unindexed?: string[] }
  >('query', input, { refreshMs: 5_000 })
  const fields = [...new Set(query.data?.rows.flatMap((row) => Object.keys(row.fields)))]
  const orders = fields.flatMap((name) => [
    { value: `+${name}`, label: name },
    { value: `-${name}`, label: `${name}, descending` },
  ])
  return (
    <>
      <Form<{ where: string }>
        key={where}
        inline
        submit="Run"
        onSubmit={(values) => setWhere(conditionOf(values.where, fields[0]))}
      >
        <Field
          label="Order"
          options={[{ value: '', label: 'Key' }, ...orders]}
          value={order}
          onChange={setOrder}
        />
        <Field
          label="Where"
          name="where"
          size={48}
          defaultValue={where}
          placeholder={JSON.stringify({ [fields[0] ?? 'field']: { gte: 100 } })}
        />
      </Form>
      <Loaded query={query}>
        {({ rows, next, total, waiting, building, unindexed }) => (
          <>
            {waiting !== undefined && (
              <Notice tone="warn">The index is incomplete. Entities waiting: {waiting}</Notice>
            )}
            <UnindexedNotice paths={unindexed} />
            {building !== undefined && <Notice>{building}</Notice>}
            <Card
              flush
              title={total === undefined ? 'All entities' : `${plural(total, 'result')} where ${where}`}
            >
              <Table
                label="Entities"
                rows={rows}
                rowKey={({ key }) => key}
                empty="No entity matches"
                columns={[
                  {
                    title: 'Key',
                    cell: ({ key }) => (
                      <Link page="actor" params={{ path: entityPath({ name: type }, key) }}>
                        {key}
                      </Link>
                    ),
                  },
                  ...fields.map((name) => ({
                    title: name,
                    cell: (row: (typeof rows)[number]) => fieldText(row.fields[name]),
                  })),
                ]}
              />
              <Pager cursors={cursors} next={next} />
            </Card>
          </>
        )}
      </Loaded>
    </>
  )
}

function conditionOf(text: string, field = 'name'): string {
  if (text.trim() === '' || text.trim().startsWith('{')) return JSON.stringify(parseJson(text) ?? {})
  const hint = `Write ${JSON.stringify({ [field]: text })}, or search for a key in the field above.`
  throw Object.assign(new Error('A condition names a field of the index'), { hint })
}

/** The server reports what is wrong with a malformed filter in the URL. */
function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return text
  }
}
