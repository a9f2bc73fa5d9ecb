// The incidents of the healing loop, with its mode, actions and runbooks.
import {
  Button,
  Link,
  Loaded,
  Page,
  Row,
  Stat,
  Stats,
  TableCard,
  Tabs,
  call,
  formatTime,
  useCommand,
  useUrlState,
} from 'troupe/inspector'
import { Actions } from './actions.tsx'
import { IncidentView } from './incident-view.tsx'
import { Runbooks } from './runbooks.tsx'
import { StatusBadge } from './status-badge.tsx'
import type { ReactNode } from 'react'
import type { HealingStatus } from '../commands/health.ts'
import type { IncidentRow } from '../commands/incidents.ts'

const modeLabels = { auto: 'Repair', observe: 'Observe only', off: 'Off' }

export default function Incidents(): ReactNode {
  const [id] = useUrlState('id')
  return id === '' ? <Overview /> : <IncidentView id={id} />
}

function Overview(): ReactNode {
  const status = useCommand<HealingStatus>('healing status', {}, { refreshMs: 2_000 })
  const switches = Object.entries(modeLabels).map(([mode, label]) => (
    <Button
      key={mode}
      primary={mode === status.data?.mode}
      requires="operate"
      onClick={() => call('healing mode', { mode })}
    >
      {label}
    </Button>
  ))
  return (
    <Page
      title="Incidents"
      description="What the healing loop has found and done."
      actions={<Row>{switches}</Row>}
    >
      <Loaded query={status}>
        {({ mode, leader, budget, budgetUsed, openIncidents, nodes }) => (
          <Stats>
            <Stat
              label="Mode"
              value={modeLabels[mode]}
              hint={`Runs on ${leader}`}
              tone={mode === 'auto' ? 'good' : 'warn'}
            />
            <Stat label="Open incidents" value={openIncidents} tone={openIncidents === 0 ? 'good' : 'warn'} />
            <Stat label="Budget used" value={`${budgetUsed} of ${budget}`} hint="Actions in the last hour" />
            <Stat label="Monitored nodes" value={nodes.length} />
          </Stats>
        )}
      </Loaded>
      <Tabs
        tabs={[
          { id: 'list', title: 'Incidents', content: <IncidentList /> },
          { id: 'actions', title: 'Actions', content: <Actions /> },
          { id: 'runbooks', title: 'Runbooks', content: <Runbooks /> },
        ]}
      />
    </Page>
  )
}

function IncidentList(): ReactNode {
  const query = useCommand<IncidentRow[]>('healing incidents', { limit: 500 }, { refreshMs: 2_000 })
  return (
    <TableCard
      label="Incidents"
      rows={query}
      rowKey={({ id }) => String(id)}
      empty="No incidents so far"
      columns={[
        { title: 'No.', cell: ({ id }) => id, numeric: true },
        { title: 'Opened', cell: ({ opened }) => formatTime(opened) },
        { title: 'Status', cell: ({ status }) => <StatusBadge status={status} /> },
        { title: 'Kind', cell: ({ kind }) => kind },
        {
          title: 'Summary',
          cell: ({ id, summary }) => (
            <Link page="incidents" params={{ id: String(id) }}>
              {summary}
            </Link>
          ),
        },
        { title: 'Last action', cell: ({ action }) => action },
      ]}
    />
  )
}
