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
  Loaded,
  Stack,
  Table,
  call,
  formatTime,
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
      <Card title="Registry" flush>
        <Loaded query={nodes}>
          {(rows) => (
            <Table
              label="Nodes"
              rows={rows}
              rowKey={(row) => row.id}
              columns={[
                { title: 'Name', cell: (row) => row.name },
                { title: 'Kind', cell: (row) => row.kind },
                { title: 'Owner', cell: (row) => row.owner || 'the academy' },
                {
                  title: 'Last seen',
                  cell: (row) =>
                    row.isOnline ? <Badge tone="good">online</Badge> : formatTime(row.lastSeen),
                },
                {
                  title: 'Admits',
                  cell: (row) =>
                    row.admits === 'everyone' ? 'everyone' : ['its owner', ...row.users].join(', '),
                },
                { title: 'Avatars', cell: (row) => `${row.avatars} of ${row.capacity}`, numeric: true },
                { title: 'Credits an hour', cell: (row) => row.price, numeric: true },
                { title: 'Actions', cell: (row) => <Button onClick={() => select(row)}>Details</Button> },
              ]}
            />
          )}
        </Loaded>
      </Card>
      <Card title="Add your computer">
        {can('developer') ? <Invite /> : <p>Ask an administrator for the developer role.</p>}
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
        submit="Get a join token"
        onSubmit={async (values) =>
          setInstructions(await call<JoinInstructions>('academy node invite', values))
        }
      >
        <Field label="Node name" name="name" placeholder="my-laptop" required />
      </Form>
      {instructions !== undefined && (
        <>
          <p>
            Run these commands before {formatTime(instructions.expiresAt)}, then type “home” in the terminal.
            The token works once; keep it secret.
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
        items={{ ID: node.id, Address: node.address || 'none', 'Public key': node.publicKey || 'none' }}
      />
      {(can('admin') || node.owner === caller.id) && (
        <Form submit="Save" success="Saved" onSubmit={save}>
          <Field
            label="Admits"
            name="admits"
            options={['everyone', { value: 'listed', label: 'its owner and the listed users' }]}
            defaultValue={node.admits}
          />
          <Field label="Listed users" name="users" defaultValue={node.users.join(', ') || 'none'} required />
          <Field
            label="Capabilities"
            name="capabilities"
            hint="Any of chat, move and items, or none."
            defaultValue={node.capabilities.join(', ') || 'none'}
            required
          />
          <Field
            label="Capacity in avatars"
            name="capacity"
            type="number"
            min={0}
            defaultValue={node.capacity}
          />
          <Field
            label="Credits per avatar and hour"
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
