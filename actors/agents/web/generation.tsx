// One request: the agents' messages, the pipeline, its sample output and the approval.
import {
  Badge,
  Button,
  Card,
  Code,
  Field,
  Form,
  Link,
  Loaded,
  Notice,
  Row,
  Stack,
  Tabs,
  Warnings,
} from 'troupe/inspector'
import {
  call,
  Dag,
  ErDiagram,
  forPage,
  RevisionCard,
  RowsTable,
  useCommand,
} from '../../pipelines/web/index.ts'
import { Difference } from './difference.tsx'
import './agents.css'
import type { GenerationView } from '../service/generations.ts'

const tones = {
  new: 'neutral',
  running: 'info',
  ready: 'warn',
  approving: 'warn',
  approved: 'good',
  failed: 'bad',
  rejected: 'neutral',
} as const

export function Status({ status }: Pick<GenerationView, 'status'>) {
  return <Badge tone={tones[status]}>{status === 'ready' ? 'awaiting approval' : status}</Badge>
}

/** The command adds a version to a pipeline that it is told to name, but this form is for a new one. */
async function approve(
  project: string,
  id: string,
  { status, base, pipeline }: GenerationView,
  { name, title }: { name: string; title: string },
): Promise<void> {
  const wanted = name || pipeline?.name
  const isNew = status === 'ready' && base?.version === undefined
  const saved = isNew ? await call<{ name: string }[]>('pipeline list', { project }) : []
  if (saved.some((other) => other.name === wanted))
    throw new Error(`There is already a pipeline "${wanted}". Choose another name, or revise that pipeline.`)
  await call('pipeline approve', { id, project, title: title || undefined, name: name || undefined })
}

export function GenerationDetails({ id, project }: { id: string; project: string }) {
  const query = useCommand<GenerationView>('agents show', { id, project }, { refreshMs: 1_000 })
  return (
    <Loaded query={query}>
      {(record) => (
        <Stack>
          <Card title={record.request}>
            <Row>
              <Status status={record.status} />
              {record.status === 'running' && record.working && <span>Working: {record.working}</span>}
              <span className="muted">${record.spentUsd.toFixed(4)} spent</span>
              {['running', 'ready'].includes(record.status) && (
                <Button danger onClick={() => call('pipeline reject', { id, project })}>
                  {record.status === 'running' ? 'Stop' : 'Reject'}
                </Button>
              )}
            </Row>
            {record.status === 'running' && record.waitingFor && (
              <Notice tone="warn">
                The model does not answer, and is being asked again. {record.waitingFor}
              </Notice>
            )}
            {record.error && <Notice tone="bad">{forPage(record.error)}</Notice>}
            {record.difference && <Difference text={record.difference} />}
            <Warnings texts={record.check?.warnings.map(forPage)} />
            {record.check?.effect && (
              <Notice tone="info">
                <strong>Effect on the current data:</strong> {record.check.effect}
              </Notice>
            )}
            {record.check?.output && (
              <Card title={`Sample of ${record.check.output.rowCount} rows`} flush>
                <RowsTable
                  label="Sample output"
                  preview={{ ...record.check.output, rows: record.check.output.rows.slice(0, 10) }}
                />
              </Card>
            )}
            {['ready', 'approving'].includes(record.status) && (
              <Form<{ name: string; title: string }>
                inline
                submit="Approve"
                onSubmit={(values) => approve(project, id, record, values)}
              >
                <Field label="Title" name="title" placeholder={record.pipeline?.title ?? ''} />
                {record.base?.version === undefined && (
                  <Field label="Pipeline name" name="name" placeholder={record.pipeline?.name ?? ''} />
                )}
              </Form>
            )}
            {record.saved && (
              <Notice tone="good">
                Saved as version {record.saved.version}.{' '}
                <Link page="pipelines" params={{ project, name: record.saved.name }}>
                  Open {record.saved.name} to run it
                </Link>
              </Notice>
            )}
          </Card>
          {record.status === 'ready' && (
            <RevisionCard
              project={project}
              base={{ draft: id }}
              explores={record.explores}
              pipeline={record.pipeline}
            />
          )}
          <Tabs
            tabs={[
              ...(record.pipeline
                ? [{ id: 'pipeline', title: 'Pipeline', content: <Result {...record} /> }]
                : []),
              { id: 'messages', title: 'Messages', content: <Messages {...record} /> },
              {
                id: 'schema',
                title: 'Source schema',
                content: (
                  <Card>
                    <ErDiagram tables={record.tables} />
                  </Card>
                ),
              },
            ]}
          />
        </Stack>
      )}
    </Loaded>
  )
}

function Result({ pipeline, yaml, suggestions = [] }: GenerationView) {
  return (
    <Stack>
      <details>
        <summary>Tasks and definition</summary>
        <Stack>
          {pipeline && (
            <Card title="Tasks">
              <Dag pipeline={pipeline} />
            </Card>
          )}
          <Card title="Definition">
            <Code>{yaml}</Code>
          </Card>
        </Stack>
      </details>
      {suggestions.length > 0 && (
        <Card title="Suggested connector settings">
          {suggestions.map((text) => (
            <p key={text}>{text}</p>
          ))}
        </Card>
      )}
    </Stack>
  )
}

function Messages({ messages }: GenerationView) {
  return (
    <Card>
      <ol className="agent-messages" aria-live="polite">
        {messages
          .filter(({ from }) => from !== 'source')
          .map(({ id, from, to, text, tools }) => (
            <li key={id}>
              <Row>
                <strong>{from}</strong>
                {to.length > 0 && <span className="muted">to {to.join(', ')}</span>}
                {[...new Set(tools)].map((tool) => (
                  <Badge key={tool} tone="info">
                    {tool}
                  </Badge>
                ))}
              </Row>
              <p>{text}</p>
            </li>
          ))}
      </ol>
    </Card>
  )
}
