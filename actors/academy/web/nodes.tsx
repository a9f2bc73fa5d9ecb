// The node registry, node policies and join tokens.
import { useState } from 'react'
import {
  Badge,
  Button,
  Card,
  Code,
  Dialog,
  Facts,
  Field,
  Form,
  Stack,
  TableCard,
  call,
  formatTime,
  t,
  useCommand,
  useSession,
} from 'troupe/inspector'
import type { ReactNode } from 'react'
import type { JoinInstructions } from '../service/registry.ts'
import type { NodeSummary } from '../world/views.ts'

export function Nodes(): ReactNode {
  const nodes = useCommand<NodeSummary[]>('academy node list', {}, { refreshMs: 2_000 })
  const [selected, select] = useState<NodeSummary>()
  const { can } = useSession()
  return (
    <>
      <TableCard
        title={t('Registry')}
        label={t('Nodes')}
        rows={nodes}
        rowKey={(row) => row.id}
        columns={[
          { title: t('Name'), cell: (row) => row.name },
          { title: t('Kind'), cell: (row) => row.kind },
          { title: t('Owner'), cell: (row) => row.owner || t('the academy') },
          {
            title: t('Last seen'),
            cell: (row) =>
              row.isOnline ? <Badge tone="good">{t('online')}</Badge> : formatTime(row.lastSeen),
          },
          {
            title: t('Admits'),
            cell: (row) =>
              row.admits === 'everyone' ? t('everyone') : [t('its owner'), ...row.users].join(', '),
          },
          {
            title: t('Avatars'),
            cell: (row) => t('{used} of {limit}', { used: row.avatars, limit: row.capacity }),
            numeric: true,
          },
          { title: t('Credits an hour'), cell: (row) => row.price, numeric: true },
          {
            title: t('Actions'),
            cell: (row) => <Button onClick={() => select(row)}>{t('Details')}</Button>,
          },
        ]}
      />
      <Card title={t('Add your computer')}>
        {can('developer') ? <Invite /> : <p>{t('Ask an administrator for the developer role.')}</p>}
      </Card>
      {selected !== undefined && <Details node={selected} onClose={() => select(undefined)} />}
    </>
  )
}

function Invite(): ReactNode {
  const [instructions, setInstructions] = useState<JoinInstructions>()
  return (
    <Stack>
      <Form
        inline
        submit={t('Get a join token')}
        onSubmit={async (values) =>
          setInstructions(await call<JoinInstructions>('academy node invite', values))
        }
      >
        <Field label={t('Node name')} name="name" placeholder="my-laptop" required />
      </Form>
      {instructions !== undefined && (
        <>
          <p>
            {t(
              'Run these commands before {time}, then type “home” in the terminal. The token works once; keep it secret.',
              { time: formatTime(instructions.expiresAt) },
            )}
          </p>
          <Code>{instructions.commands.join('\n')}</Code>
        </>
      )}
    </Stack>
  )
}

function Details({ node, onClose }: { node: NodeSummary; onClose: () => void }): ReactNode {
  const { caller, can } = useSession()
  const save = async (values: Record<string, string>) => {
    await call('academy node set', { ...values, name: node.id })
    onClose()
  }
  return (
    <Dialog title={node.name} onClose={onClose}>
      <Facts
        items={{
          ID: node.id,
          [t('Address')]: node.address || 'none',
          [t('Public key')]: node.publicKey || 'none',
        }}
      />
      {(can('admin') || node.owner === caller.id) && (
        <Form submit={t('Save')} success={t('Saved')} onSubmit={save}>
          <Field
            label={t('Admits')}
            name="admits"
            options={[
              { value: 'everyone', label: t('everyone') },
              { value: 'listed', label: t('its owner and the listed users') },
            ]}
            defaultValue={node.admits}
          />
          <Field
            label={t('Listed users')}
            name="users"
            defaultValue={node.users.join(', ') || 'none'}
            required
          />
          <Field
            label={t('Capabilities')}
            name="capabilities"
            hint={t('Any of chat, move and items, or none.')}
            defaultValue={node.capabilities.join(', ') || 'none'}
            required
          />
          <Field
            label={t('Capacity in avatars')}
            name="capacity"
            type="number"
            min={0}
            defaultValue={node.capacity}
          />
          <Field
            label={t('Credits per avatar and hour')}
            name="price"
            type="number"
            min={0}
            defaultValue={node.price}
          />
        </Form>
      )}
    </Dialog>
  )
}
