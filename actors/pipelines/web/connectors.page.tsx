// A project's connections and files, and the schema and rows of a source.
import { useState } from 'react'
import {
  Button,
  Card,
  Field,
  Form,
  Grid,
  Loaded,
  Notice,
  Page,
  parseJson,
  Row,
  TableCard,
  useUrlState,
} from 'troupe/inspector'
import { call, useCommand } from './commands.ts'
import { ConnectionDialog } from './connection-dialog.tsx'
import { ErDiagram } from './er-diagram.tsx'
import { FileTable, UploadForm } from './files.tsx'
import { WithProject } from './project.tsx'
import { RowsTable } from './rows-table.tsx'
import { Question } from './question.tsx'
import type { Endpoint } from '../definition/pipeline.ts'
import type { ReactNode } from 'react'
import type { Preview, SourceTable } from '../execution/inspect.ts'
import type { ConnectionView } from '../service/connector-commands.ts'
import type { ProjectProps } from './project.tsx'

export default function ConnectorsPage(): ReactNode {
  return <WithProject page="connectors" view={Connectors} />
}

function Connectors({ project, can, picker }: ProjectProps): ReactNode {
  const query = useCommand<ConnectionView[]>('connector list', { project })
  const [edited, setEdited] = useState<ConnectionView>()
  const [source, setSource] = useUrlState('source')
  const explore = (endpoint: unknown): void => setSource(JSON.stringify(endpoint))

  const actionsOf = (connection: ConnectionView): ReactNode => (
    <Row>
      <Button disabled={!can('editor')} onClick={() => explore({ connection: connection.name })}>
        Explore
      </Button>
      <Button disabled={!can('owner')} onClick={() => setEdited(connection)}>
        Edit
      </Button>
      <Button
        danger
        disabled={!can('owner')}
        confirm={`Delete ${connection.name}?${connection.pipelines ? ` These pipelines use it, and will fail: ${connection.pipelines.join(', ')}` : ''}`}
        onClick={() => call('connector delete', { project, name: connection.name })}
      >
        Delete
      </Button>
    </Row>
  )
  const add = (
    <Button
      primary
      disabled={!can('owner')}
      onClick={() => setEdited({ name: '', connector: 'postgres', options: {} })}
    >
      Add connection
    </Button>
  )
  return (
    <Page
      title="Connectors"
      description="Connections and files for the pipelines of a project. Credentials are kept in the vault."
      actions={
        <>
          {picker}
          {add}
        </>
      }
    >
      <TableCard
        title="Connections"
        rows={query}
        rowKey={({ name }) => name}
        empty="No connections yet. Files and SQLite databases need none."
        columns={[
          { title: 'Name', cell: ({ name }) => name },
          { title: 'Connector', cell: ({ connector }) => connector },
          {
            title: 'Settings',
            cell: ({ options }) =>
              Object.entries(options)
                .map(([name, value]) => `${name}: ${String(value)}`)
                .join(', '),
          },
          { title: 'Actions', cell: actionsOf },
        ]}
      />
      {can('editor') && (
        <Card title="Uploads and results" flush>
          <FileTable project={project} />
        </Card>
      )}
      {can('editor') && (
        <Grid>
          <Card title="Upload a file">
            <UploadForm project={project} onUploaded={(path) => explore({ path })} />
          </Card>
          <Card title="Explore a source">
            <Form<{ text: string }> key={source} submit="Show" onSubmit={({ text }) => setSource(text)}>
              <Field
                label="Source"
                name="text"
                defaultValue={source}
                hint='A file name, or options such as {connection: "bus", topic: "orders"}'
                required
              />
            </Form>
          </Card>
        </Grid>
      )}
      {source !== '' && <Source key={source} project={project} text={source} explore={explore} />}
      {edited && (
        <ConnectionDialog project={project} connection={edited} onClose={() => setEdited(undefined)} />
      )}
    </Page>
  )
}

function endpointOf(text: string): Endpoint {
  try {
    return parseJson(text) as Endpoint
  } catch {
    return { path: text }
  }
}

function Source({
  project,
  text,
  explore,
}: {
  project: string
  text: string
  explore: (source: Endpoint) => void
}): ReactNode {
  const schema = useCommand<SourceTable[]>('connector schema', { project, source: endpointOf(text) })
  const [selected, select] = useState<string>()
  const table = schema.data?.find(({ name }) => name === selected) ?? schema.data?.[0]
  const rows = useCommand<Preview & { rejected: { reason: string }[] }>(
    'connector preview',
    table ? { project, source: table.read, limit: 20 } : null,
  )
  const rejected = rows.data?.rejected[0]
  return (
    <>
      <Card title="Schema" flush>
        <Loaded query={schema}>{(tables) => <ErDiagram tables={tables} onSelect={select} />}</Loaded>
      </Card>
      <Question
        project={project}
        source={endpointOf(text)}
        fault={schema.error}
        onAnswer={(options) => explore({ ...endpointOf(text), ...options })}
      />
      {rejected && <Notice tone="warn">Some rows cannot be read: {rejected.reason}</Notice>}
      {table && (
        <Card title={`First rows of ${table.name}`} flush>
          <Loaded query={rows}>{(preview) => <RowsTable label="First rows" preview={preview} />}</Loaded>
        </Card>
      )}
    </>
  )
}
