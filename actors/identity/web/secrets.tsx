// Stores and deletes secrets.
import { Button, Card, Field, Form, Stack, TableCard, call, formatTime, useCommand } from 'troupe/inspector'
import { checkName, ReplaceField } from '../../shared/web/taken-name.tsx'
import type { ReactNode } from 'react'
import type { Column } from 'troupe/inspector'

interface SecretRow {
  readonly name: string
  readonly updatedAt: string
}

const columns: Column<SecretRow>[] = [
  { title: 'Name', cell: ({ name }) => name },
  { title: 'Updated', cell: ({ updatedAt }) => formatTime(updatedAt) },
  {
    title: 'Action',
    cell: ({ name }) => (
      <Button danger confirm={`Delete the secret "${name}"?`} onClick={() => call('secret remove', { name })}>
        Delete
      </Button>
    ),
  },
]

export function Secrets(): ReactNode {
  const secrets = useCommand<SecretRow[]>('secret list', {})
  return (
    <Stack>
      <Card title="Add or replace a secret">
        <Form<{ name: string }>
          reset
          submit="Store secret"
          success="Secret stored"
          onSubmit={async (values) => call('secret set', await checkName('secret', 'secret list', values))}
        >
          <Field label="Name" name="name" autoComplete="off" required />
          <Field
            label="Value"
            name="value"
            rows={2}
            autoComplete="off"
            hint="Apps can read it. It is not shown again."
            required
          />
          <ReplaceField kind="secret" />
        </Form>
      </Card>
      <TableCard
        label="Secrets"
        rows={secrets}
        rowKey={({ name }) => name}
        columns={columns}
        empty="No secrets yet"
      />
    </Stack>
  )
}
