// Lists, creates and revokes tokens.
import { useState } from 'react'
import {
  Button,
  Card,
  Dialog,
  Field,
  Form,
  Stack,
  TableCard,
  call,
  t,
  useCommand,
  useSession,
} from 'troupe/inspector'
import type { ReactNode } from 'react'
import type { Column } from 'troupe/inspector'
import type { TokenRow } from '../commands/login-commands.ts'

const columns = (): Column<TokenRow>[] => [
  { title: t('Name'), cell: ({ name }) => name },
  {
    title: t('Owner'),
    cell: ({ user, createdBy }) => user ?? `service token${createdBy ? `, created by ${createdBy}` : ''}`,
  },
  { title: t('Roles'), cell: ({ roles }) => roles?.join(', ') ?? t('same as the owner') },
  { title: t('Expires'), cell: ({ expiresAt }) => new Date(expiresAt).toLocaleString() },
  {
    title: t('Action'),
    cell: ({ id, name }) => (
      <Button danger confirm={t('Revoke "{name}"?', { name })} onClick={() => call('token revoke', { id })}>
        {t('Revoke')}
      </Button>
    ),
  },
]

export function Tokens(): ReactNode {
  const tokens = useCommand<TokenRow[]>('token list', {}, { refreshMs: 10_000 })
  const roles = useSession().roles.filter((role) => role !== 'public')
  const [created, setCreated] = useState<{ token: string }>()
  const create = async ({ name, role, days }: { name: string; role: string; days: number }) => {
    setCreated(
      await call<{ token: string }>('token create', { name, role: [role], expires: days * 86_400_000 }),
    )
  }
  return (
    <Stack>
      <Card title={t('New API token')}>
        <Form inline reset submit={t('Create token')} onSubmit={create}>
          <Field label={t('Name')} name="name" autoComplete="off" required />
          <Field
            label={t('Role')}
            name="role"
            options={roles}
            defaultValue={roles.includes('view') ? 'view' : roles[1]}
          />
          <Field label={t('Days valid')} name="days" type="number" defaultValue="90" required />
        </Form>
      </Card>
      <TableCard
        label={t('Tokens')}
        rows={tokens}
        rowKey={({ id }) => id}
        columns={columns()}
        empty={t('No tokens yet')}
      />
      {created && (
        <Dialog title={t('Token created')} onClose={() => setCreated(undefined)}>
          <Field
            label={t('Your token')}
            hint={t('Copy it now. It is not shown again.')}
            rows={5}
            value={created.token}
            readOnly
          />
        </Dialog>
      )}
    </Stack>
  )
}
