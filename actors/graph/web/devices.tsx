// Devices, contacts and relays: presence, pairing and removal.
import { useState } from 'react'
import {
  Badge,
  Button,
  Card,
  Field,
  Form,
  Grid,
  Notice,
  Row,
  TableCard,
  call,
  useCommand,
} from 'troupe/inspector'
import { PassphraseForm } from './keys.tsx'
import type { ReactNode } from 'react'
import type { GraphStatus } from '../api/device-commands.ts'
import type { PeerStatus } from '../sync/sync.ts'

const tones = { 'this device': 'info', online: 'good', offline: 'neutral', removed: 'bad' } as const
const kinds = [
  { value: 'device', label: 'My other device: shares all notes' },
  { value: 'contact', label: 'A contact: chat only' },
  { value: 'relay', label: 'A relay: stores encrypted updates' },
]

function enterCode({ kind, code }: Record<string, string>): Promise<unknown> {
  return kind === 'relay'
    ? call('graph relay add', { code })
    : call('graph pair', { code, contact: kind === 'contact' })
}

function origin({ addedBy, addedByRemoved }: PeerStatus): ReactNode {
  return addedByRemoved === undefined ? (
    addedBy
  ) : (
    <Badge tone="warn">{addedByRemoved}, which was removed</Badge>
  )
}

function removeButton({ id, name, kind, status, repeatRemovalOn, added }: PeerStatus): ReactNode {
  if (status === 'this device' || status === 'removed') return null
  const consequence =
    kind === 'device' ? ' It keeps the notes that it has, and cannot read later changes.' : ''
  const condition =
    repeatRemovalOn.length === 0
      ? ''
      : ` It was paired before this device, so also remove it on: ${repeatRemovalOn.join(', ')}.`
  const others =
    added.length === 0
      ? ''
      : ` These devices were added through it and keep their access: ${added.join(', ')}.`
  return (
    <Button
      danger
      confirm={`Remove ${name}?${consequence}${condition}${others}`}
      onClick={() => call('graph unpair', { name: id })}
    >
      Remove
    </Button>
  )
}

export function Devices({
  status: { isPaused, hasPassphrase },
  onCode,
}: {
  status: GraphStatus
  onCode: (code: string) => void
}): ReactNode {
  const peers = useCommand<PeerStatus[]>('graph devices', {}, { refreshMs: 1_000 })
  return (
    <>
      <TableCard
        title="Devices and contacts"
        actions={
          <Button onClick={() => call('graph sync', { action: isPaused ? 'resume' : 'pause' })}>
            {isPaused ? 'Resume sync' : 'Pause sync'}
          </Button>
        }
        label="Peers"
        rows={peers}
        columns={[
          { title: 'Name', cell: ({ name }) => name },
          { title: 'Kind', cell: ({ kind }) => kind },
          { title: 'ID', cell: ({ id }) => <span className="mono">{id.slice(0, 16)}</span> },
          {
            title: 'Status',
            cell: ({ status, problem }) => (
              <>
                <Badge tone={tones[status]}>{status}</Badge> <span className="muted">{problem}</span>
              </>
            ),
          },
          { title: 'Added by', cell: origin },
          { title: 'Actions', cell: removeButton },
        ]}
      />
      <Grid min={300}>
        <Invite />
        <Card title="Enter a code">
          <Form submit="Pair" success="Paired" reset onSubmit={enterCode}>
            <Field label="From" name="kind" options={kinds} />
            <Field label="Code" name="code" autoComplete="off" required />
          </Form>
        </Card>
        <Card title="Encryption on this device">
          <PassphraseForm command="graph passphrase" onCode={onCode}>
            <p>
              {hasPassphrase
                ? 'Notes and indexes are encrypted on disk.'
                : 'A passphrase protects the notes in the data folder and in backups. You need it at each start.'}
            </p>
            <Field
              label="Also replace the master key"
              name="replaceKey"
              type="checkbox"
              hint="Earlier backups then open nothing new. All devices must be online."
            />
          </PassphraseForm>
        </Card>
      </Grid>
    </>
  )
}

function Invite(): ReactNode {
  const [invitation, setInvitation] = useState<{ code: string; isLocalOnly: boolean }>()
  const invite = async (contact: boolean): Promise<void> =>
    setInvitation(await call<typeof invitation>('graph invite', { contact }))
  return (
    <Card title="Create a code">
      <Row>
        <Button onClick={() => invite(false)}>Invite a device</Button>
        <Button onClick={() => invite(true)}>Invite a contact</Button>
      </Row>
      {invitation && (
        <Field
          label="Pairing code"
          rows={4}
          readOnly
          value={invitation.code}
          hint="Works once, within 10 minutes. A paired device can add further devices."
        />
      )}
      {invitation?.isLocalOnly && (
        <Notice tone="warn">
          To pair with another machine, first add a relay or start with --set graph.listen=0.0.0.0:7410.
        </Notice>
      )}
    </Card>
  )
}
