// The form that requests a pipeline, and a project's recent requests.
import {
  Card,
  Code,
  Field,
  Form,
  Grid,
  Link,
  Loaded,
  Notice,
  Page,
  Stack,
  Table,
  call,
  navigate,
  useCommand,
  useUrlState,
} from 'troupe/inspector'
import { WithProject } from '../../pipelines/web/project.tsx'
import { GenerationDetails, Status } from './generation.tsx'
import type { ProjectProps } from '../../pipelines/web/project.tsx'
import type { Generation } from '../generation/record.ts'

export default function AgentsPage() {
  return <WithProject page="agents" view={Project} />
}

function Project({ project, picker }: ProjectProps) {
  const [id] = useUrlState('id')
  return (
    <Page
      title="Pipeline agents"
      description="Agents draft and test a pipeline. Nothing is written until you approve and run it."
      actions={
        id ? (
          <Link page="agents" params={{ project }}>
            All requests
          </Link>
        ) : (
          picker
        )
      }
    >
      {id ? <GenerationDetails id={id} project={project} /> : <Requests project={project} />}
    </Page>
  )
}

async function contentOf(file: File): Promise<{ name: string; base64: string }> {
  const bytes = new Uint8Array(await file.arrayBuffer())
  return { name: file.name, base64: btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')) }
}

function Requests({ project }: { project: string }) {
  const setup = useCommand<{ model: string | null; setupFlags: string }>('agents model', {})
  const requests = useCommand<Generation[]>('agents ls', { project }, { refreshMs: 3_000 })
  async function start(values: Record<string, string | File | undefined>): Promise<void> {
    const input: Record<string, unknown> = { project }
    for (const [name, value] of Object.entries(values)) {
      if (typeof value === 'string') input[name] = value.trim() || undefined
      else if (value?.name) input[name] = await contentOf(value)
    }
    const { id } = await call<{ id: string }>('agents start', input)
    navigate('agents', { project, id })
  }
  return (
    <Stack>
      {setup.data?.model === null && (
        <Stack>
          <Notice tone="info">
            No model is configured. Start the service with one, for example from a local Ollama:
          </Notice>
          <Code>{`troupe serve --app agents ${setup.data.setupFlags}`}</Code>
        </Stack>
      )}
      <Grid>
        <Card title="New pipeline">
          <Form submit="Generate" onSubmit={start}>
            <Field
              label="What should it produce?"
              name="request"
              rows={3}
              required
              placeholder="monthly revenue by country"
              hint="English or Russian"
            />
            <Field label="Source" name="source" hint="A file or connection of this project" />
            <Field label="Or upload a file" name="file" type="file" />
            <Field label="Target" name="target" hint="A file or connection; default output/NAME.csv" />
            <Field label="Table" name="table" hint="Only for a database target" />
            <Field label="Diagram" name="image" type="file" hint="Optional, for a vision model" />
          </Form>
        </Card>
        <Card title="Recent requests" flush>
          <Loaded query={requests}>
            {(rows) => (
              <Table
                label="Recent requests"
                rows={rows}
                rowKey={(row) => row.id}
                empty="No requests yet"
                columns={[
                  {
                    title: 'Request',
                    cell: ({ id, request }) => (
                      <Link page="agents" params={{ project, id }}>
                        {request.slice(0, 80)}
                      </Link>
                    ),
                  },
                  { title: 'Status', cell: ({ status }) => <Status status={status} /> },
                ]}
              />
            )}
          </Loaded>
        </Card>
      </Grid>
    </Stack>
  )
}
