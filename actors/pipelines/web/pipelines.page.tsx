// The dashboard of a project's pipelines, and the entry to each of them.
import {
  Button,
  Card,
  Empty,
  formatTime,
  Graph,
  Link,
  Loaded,
  mapResult,
  navigate,
  Page,
  Stat,
  Stats,
  TableCard,
  useSession,
  useUrlState,
} from 'troupe/inspector'
import { useCommand } from './commands.ts'
import { PipelineEditor } from './editor.tsx'
import { PipelineView } from './pipeline-view.tsx'
import { WithProject } from './project.tsx'
import { Status } from './status.tsx'
import type { ReactNode } from 'react'
import type { Flow } from '../definition/lineage.ts'
import type { PipelineSummary } from '../service/pipeline-commands.ts'
import type { ProjectProps } from './project.tsx'

const template = `name: example
# schedule: { cron: "0 3 * * *", timeZone: Europe/Berlin }
tasks:
  numbers:
    # Or read: { path: orders.csv } or read: { connection: shop, table: orders }
    sql: SELECT range AS id, range * range AS square FROM range(10)
  load:
    inputs: [numbers]
    write: { path: squares.csv }
`

export default function PipelinesPage(): ReactNode {
  return <WithProject page="pipelines" view={Pipelines} />
}

function Pipelines(props: ProjectProps): ReactNode {
  const [name] = useUrlState('name')
  const [view] = useUrlState('view')
  if (name !== '') return <PipelineView key={name} name={name} {...props} />
  if (view !== 'new') return <Dashboard {...props} />
  return (
    <Page title="New pipeline" description="Upload files and add connections on the Connectors page.">
      <PipelineEditor project={props.project} name="" initial={template} version={0} />
    </Page>
  )
}

function Dashboard({ project, can, picker }: ProjectProps): ReactNode {
  const query = useCommand<PipelineSummary[]>(
    'pipeline list',
    { project, deleted: true },
    { refreshMs: 2000 },
  )
  const live = query.data?.filter(({ state }) => state !== 'deleted') ?? []
  const alerts = live.filter(({ alert }) => alert !== undefined).length
  const hasAgents = useSession().apps.includes('agents')
  const model = useCommand<{ model: string | null }>('agents model', hasAgents ? {} : null)
  const open = (): void =>
    model.data?.model ? navigate('agents', { project }) : navigate('pipelines', { project, view: 'new' })
  const create = (
    <Button primary disabled={!can('editor') || model.isLoading} onClick={open}>
      New pipeline
    </Button>
  )
  return (
    <Page
      title="Pipelines"
      description="Move, check and redact tables on a schedule."
      actions={
        <>
          {picker}
          {create}
        </>
      }
    >
      <Stats>
        <Stat label="Pipelines" value={live.length} />
        <Stat label="Scheduled" value={live.filter(({ nextRun }) => nextRun !== undefined).length} />
        <Stat
          label="Running or queued"
          value={live.filter(({ status }) => status === 'running' || status === 'queued').length}
        />
        <Stat label="Need attention" value={alerts} tone={alerts > 0 ? 'bad' : 'good'} />
      </Stats>
      <TableCard
        label="Pipelines"
        rows={mapResult(query, (rows) => [...live, ...rows.filter(({ state }) => state === 'deleted')])}
        rowKey={({ name }) => name}
        empty="This project has no pipelines yet"
        columns={[
          {
            title: 'Name',
            cell: ({ name, title }) => (
              <Link page="pipelines" params={{ project, name }}>
                {title ?? name}
              </Link>
            ),
          },
          { title: 'State', cell: ({ state }) => <Status value={state} /> },
          { title: 'Last run', cell: ({ status }) => status && <Status value={status} /> },
          { title: 'Schedule', cell: ({ schedule }) => schedule ?? 'manual' },
          { title: 'Next run', cell: ({ nextRun }) => nextRun && formatTime(nextRun) },
          { title: 'Alert', cell: ({ alert }) => alert?.slice(0, 120) },
        ]}
      />
      <Card title="Lineage" flush>
        <Lineage project={project} />
      </Card>
    </Page>
  )
}

function Lineage({ project }: { project: string }): ReactNode {
  const query = useCommand<Flow[]>('pipeline lineage', { project })
  return (
    <Loaded query={query}>
      {(flows) => {
        const datasets = [...new Set(flows.flatMap(({ sources, target }) => sources.concat(target)))]
        if (datasets.length === 0) return <Empty title="No pipeline writes data yet" />
        return (
          <Graph
            label="Lineage"
            height={300}
            nodes={datasets.map((id) => ({
              id,
              label: id.split(':').at(-1) ?? id,
              detail: id.split(':').slice(0, -1).join(':') || 'file',
            }))}
            edges={flows.flatMap(({ pipeline, sources, target }) =>
              sources.map((from) => ({ from, to: target, label: pipeline })),
            )}
          />
        )
      }}
    </Loaded>
  )
}
