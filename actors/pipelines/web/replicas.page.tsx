// The replicas of a project, with the state and lag of each table.
import { useState } from 'react'
import {
  Button,
  call,
  Card,
  Dialog,
  Empty,
  Field,
  Form,
  formatBytes,
  formatDuration,
  formatNumber,
  formatTime,
  Loaded,
  Notice,
  Page,
  Stat,
  Stats,
  Table,
  useCommand,
} from 'troupe/inspector'
import { WithProject } from './project.tsx'
import { Status, toneOf } from './status.tsx'
import type { ReactNode } from 'react'
import type { ReplicaView } from '../orchestration/replica-actor.ts'
import type { ProjectProps } from './project.tsx'

export default function ReplicasPage(): ReactNode {
  return <WithProject page="replicas" view={Replicas} />
}

function Replicas({ project, can, picker }: ProjectProps): ReactNode {
  const query = useCommand<ReplicaView[]>('pipeline replica list', { project }, { refreshMs: 2000 })
  const [isOpen, setOpen] = useState(false)
  async function start(values: { name: string; source: string; target: string }): Promise<void> {
    await call('pipeline replica start', { project, ...values })
    setOpen(false)
  }
  const actions = (
    <>
      {picker}
      <Button primary disabled={!can('editor')} onClick={() => setOpen(true)}>
        New replica
      </Button>
    </>
  )
  return (
    <Page title="Replicas" description="Current copies of PostgreSQL schemas." actions={actions}>
      <Loaded query={query}>
        {(views) =>
          views.length === 0 ? (
            <Empty title="This project has no replicas yet" />
          ) : (
            views.map((view) => <Replica key={view.name} view={view} can={can} />)
          )
        }
      </Loaded>
      {isOpen && (
        <Dialog title="New replica" onClose={() => setOpen(false)}>
          <Form submit="Start" onSubmit={start}>
            <Field label="Name" name="name" required />
            <Field label="Source connection" name="source" required />
            <Field label="Target connection, .duckdb file or folder/" name="target" required />
          </Form>
        </Dialog>
      )}
    </Page>
  )
}

function Replica({ view, can }: Pick<ProjectProps, 'can'> & { view: ReplicaView }): ReactNode {
  const { project, name, state, retainedBytes } = view
  const remove = (
    <Button
      disabled={!can('editor')}
      confirm={`Stop ${name} and drop its slot? The copied tables stay.`}
      onClick={() => call('pipeline replica remove', { project, name })}
    >
      Remove
    </Button>
  )
  return (
    <Card title={`${name}: ${view.source} → ${view.target}`} actions={remove}>
      <Stats>
        <Stat label="State" value={state} tone={toneOf(state)} hint={`on ${view.node}`} />
        <Stat label="Lag" value={formatDuration(view.lagMs)} />
        <Stat label="Retained WAL" value={retainedBytes === undefined ? '–' : formatBytes(retainedBytes)} />
        <Stat label="Changes applied" value={formatNumber(view.changes)} />
      </Stats>
      {view.fault && <Notice tone="bad">{view.fault}</Notice>}
      {view.alerts.length > 0 && <Notice tone="warn">This replica {view.alerts.join(', and ')}.</Notice>}
      <Table
        label={`Tables of ${name}`}
        rows={view.tables}
        rowKey={(table) => table.name}
        empty="No tables yet"
        columns={[
          { title: 'Table', cell: (table) => table.name },
          { title: 'State', cell: (table) => <Status value={table.state} /> },
          { title: 'Lag', cell: ({ lagMs }) => (lagMs === undefined ? '–' : formatDuration(lagMs)) },
          {
            title: 'Verification',
            cell: ({ verified }) =>
              verified && (
                <>
                  <Status value={verified.isEqual ? 'equal' : 'different'} /> {formatTime(verified.atMs)}
                </>
              ),
          },
          {
            title: 'Action',
            cell: (table) => (
              <Button
                disabled={!can('runner') || table.state === 'copying'}
                onClick={() => call('pipeline replica resync', { project, name, table: table.name })}
              >
                Resynchronize
              </Button>
            ),
          },
        ]}
      />
      {view.tables.map(
        ({ name: table, cause }) =>
          cause && (
            <Notice key={table} tone="bad">
              {table} is paused: {cause}
            </Notice>
          ),
      )}
    </Card>
  )
}
