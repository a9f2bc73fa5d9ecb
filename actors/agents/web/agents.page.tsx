// The form that requests a pipeline, and a project's recent requests.
import { useState } from 'react'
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
  useCommand,
  useUrlState,
} from 'troupe/inspector'
import { ExploreField, SourcePicker, startRequest, useFiles, useUpload } from '../../pipelines/web/index.ts'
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
      description="Agents draft and test a pipeline. Nothing is written until you approve it."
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
      {id ? <GenerationDetails key={id} id={id} project={project} /> : <Requests project={project} />}
    </Page>
  )
}

async function contentOf(file: File): Promise<{ name: string; base64: string }> {
  const bytes = new Uint8Array(await file.arrayBuffer())
  return { name: file.name, base64: btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')) }
}

type RequestFields = Record<'request' | 'target' | 'table', string> & {
  explore: boolean
  file?: File
  image?: File
}

function Requests({ project }: { project: string }) {
  const setup = useCommand<{ model: string | null; setupFlags: string }>('agents model', {})
  const requests = useCommand<Generation[]>('agents ls', { project }, { refreshMs: 3_000 })
  const [sources, setSources] = useState<string[]>([])
  const files = useFiles(project).data?.files
  const { upload, progress } = useUpload(project)
  /** Another pipeline may read a file of the same name, so that file is kept. */
  async function store(file: File): Promise<string> {
    const isFree = files?.every(({ path }) => path !== file.name)
    const path = isFree ? file.name : `${Date.now()}/${file.name}`
    await upload(file, path)
    return path
  }
  async function start({ file, image, target, table, ...values }: RequestFields): Promise<void> {
    await startRequest(project, {
      ...values,
      with: file ? [...sources, await store(file)] : sources,
      target: target.trim() || undefined,
      table: table.trim() || undefined,
      image: image && (await contentOf(image)),
    })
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
              hint="English or Russian. Say when it should run, and whether it should keep earlier rows."
            />
            <SourcePicker project={project} chosen={sources} onChange={setSources} />
            <Field label="Or upload a file" name="file" type="file" />
            <Field
              label="Target"
              name="target"
              hint="A file or connection; by default a file in the folder output"
            />
            <Field label="Table" name="table" hint="Only for a database target" />
            <Field label="Diagram" name="image" type="file" hint="Optional, for a vision model" />
            <ExploreField />
            {progress}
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
