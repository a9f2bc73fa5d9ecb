// The form that requests a pipeline, and a project's recent requests.
import { useState } from 'react'
import {
  Button,
  Card,
  Code,
  Field,
  fileInput,
  Form,
  Grid,
  Link,
  Notice,
  Page,
  Stack,
  TableCard,
  useCommand,
  useUrlState,
} from 'troupe/inspector'
import {
  ExploreField,
  SourcePicker,
  startRequest,
  useFiles,
  useSourceChoices,
  useUpload,
  WithProject,
} from '../../pipelines/web/index.ts'
import { GenerationDetails, Status } from './generation.tsx'
import type { Generation } from '../generation/record.ts'
import type { ProjectProps } from '../../pipelines/web/index.ts'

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

type RequestFields = Record<'request' | 'target' | 'table', string> & {
  explore: boolean
  image?: File
}

function Requests({ project }: { project: string }) {
  const setup = useCommand<{ model: string | null; setupFlags: string }>('agents model', {})
  const requests = useCommand<Generation[]>('agents ls', { project }, { refreshMs: 3_000 })
  const [sources, setSources] = useState<string[]>([])
  const listed = useFiles(project)
  const { upload, progress } = useUpload(project, { corrects: true })
  const choices = useSourceChoices(project, sources)
  const [taken, setTaken] = useState<File>()
  const [problem, setProblem] = useState<string>()

  async function store(file: File): Promise<void> {
    setTaken(undefined)
    await upload(file)
    setSources((chosen) => [...new Set([...chosen, file.name])])
    listed.refresh()
  }

  /** Another pipeline may read a file of the same name, so the user decides about it. */
  function receive(file: File | undefined): void {
    setProblem(undefined)
    if (file === undefined || listed.data?.files.every(({ path }) => path !== file.name) !== true)
      setTaken(file)
    else store(file).catch((error: unknown) => setProblem((error as Error).message))
  }

  async function start({ image, target, table, ...values }: RequestFields): Promise<void> {
    if (progress || taken) throw new Error('The file is not uploaded yet.')
    await startRequest(project, {
      ...values,
      sources: await choices.sources(),
      target: target.trim() || undefined,
      table: table.trim() || undefined,
      image: image && (await fileInput(image)),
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
      {listed.data?.warning && <Notice tone="warn">{listed.data.warning}</Notice>}
      <Grid>
        <Card
          title="New pipeline"
          actions={
            <Link page="pipelines" params={{ project, view: 'new' }}>
              Write YAML instead
            </Link>
          }
        >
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
            <Field
              label="Or upload a file"
              type="file"
              onInput={({ target }) => receive((target as HTMLInputElement).files?.[0])}
            />
            {taken && (
              <Notice tone="warn">
                The project has a file {taken.name}.{' '}
                <Button onClick={() => store(taken)}>Replace it for all pipelines</Button>{' '}
                <Button onClick={() => setTaken(undefined)}>Keep it</Button>
              </Notice>
            )}
            {problem && <Notice tone="bad">{problem}</Notice>}
            {choices.fields}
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
        <TableCard
          title="Recent requests"
          rows={requests}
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
      </Grid>
    </Stack>
  )
}
