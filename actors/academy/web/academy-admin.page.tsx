// The teacher's page: progress, credits and moderation.
import { useState } from 'react'
import {
  Button,
  Card,
  Dialog,
  Field,
  Form,
  Loaded,
  Page,
  Row,
  Stat,
  Stats,
  Table,
  TableCard,
  call,
  formatTime,
  mapResult,
  useCommand,
} from 'troupe/inspector'
import type { ReactNode } from 'react'
import type { UserSummary } from '../commands/account-commands.ts'
import type { Report } from '../world/records.ts'

const live = { refreshMs: 3_000 }
const titles = { grant: 'Grant credits', mute: 'Mute for an hour', ban: 'Ban' }

export default function AcademyAdmin(): ReactNode {
  const audit = useCommand<{ isBalanced: boolean; items: number; lostItems: number }>(
    'academy audit',
    {},
    live,
  )
  const reports = useCommand<Report[]>('academy reports', {}, live)
  return (
    <Page
      title="Academy admin"
      description="Follow the learners' progress, issue credits and handle reports."
    >
      <Loaded query={audit}>
        {({ isBalanced, items, lostItems }) => (
          <Stats>
            <Stat
              label="Accounts"
              value={isBalanced ? 'balanced' : 'not balanced'}
              tone={isBalanced ? 'good' : 'bad'}
            />
            <Stat label="Items" value={items} hint={`${lostItems} without a holder`} />
          </Stats>
        )}
      </Loaded>
      <TableCard
        title="Open reports"
        label="Reports"
        rows={reports}
        rowKey={(row) => row.id}
        empty="No open reports"
        columns={[
          { title: 'Time', cell: (row) => formatTime(row.atMs) },
          { title: 'From', cell: (row) => row.reporter },
          { title: 'About', cell: (row) => `${row.subject} (${row.owner || 'shared'})` },
          { title: 'Reason', cell: (row) => row.reason },
          {
            title: 'Actions',
            cell: ({ id }) => <Button onClick={() => call('academy resolve', { id })}>Resolve</Button>,
          },
        ]}
      />
      <Learners />
    </Page>
  )
}

function Learners(): ReactNode {
  const users = useCommand<UserSummary[]>('academy users', {}, live)
  const [dialog, setDialog] = useState<{ verb: keyof typeof titles; name: string }>()
  const submit = async (values: Record<string, string>) => {
    await call(`academy ${dialog?.verb}`, { ...values, name: dialog?.name })
    setDialog(undefined)
  }
  const actions = ({ name, isMuted, isBanned }: UserSummary) => (
    <Row>
      <Button onClick={() => setDialog({ verb: 'grant', name })}>Credits</Button>
      <Button
        confirm={`Let ${name} build and add nodes to this cluster?`}
        success="Role granted"
        onClick={() => call('user grant', { name, role: 'developer' })}
      >
        Make developer
      </Button>
      <Button
        onClick={() => (isMuted ? call('academy unmute', { name }) : setDialog({ verb: 'mute', name }))}
      >
        {isMuted ? 'Unmute' : 'Mute'}
      </Button>
      <Button
        danger
        onClick={() => (isBanned ? call('academy unban', { name }) : setDialog({ verb: 'ban', name }))}
      >
        {isBanned ? 'Unban' : 'Ban'}
      </Button>
    </Row>
  )
  return (
    <Card title="Learners" flush>
      <Table
        label="Learners"
        rows={mapResult(users, (rows) => rows.filter(({ name }) => name !== 'admin' && name !== 'system'))}
        rowKey={(row) => row.name}
        empty="Nobody has registered yet"
        columns={[
          { title: 'Name', cell: (row) => row.name },
          { title: 'Lessons', cell: (row) => row.lessons, numeric: true },
          { title: 'Avatars', cell: (row) => row.avatars, numeric: true },
          { title: 'Credits', cell: (row) => row.balance.toFixed(2), numeric: true },
          { title: 'Actions', cell: actions },
        ]}
      />
      {dialog !== undefined && (
        <Dialog title={dialog.name} onClose={() => setDialog(undefined)}>
          <Form submit={titles[dialog.verb]} onSubmit={submit}>
            {dialog.verb === 'grant' ? (
              <Field label="Amount" name="amount" type="number" min={0} required />
            ) : (
              <Field label="Reason" name="reason" required />
            )}
          </Form>
        </Dialog>
      )}
    </Card>
  )
}
