// Lists, creates and revokes API keys.
import { useState } from 'react'
import {
  Badge,
  Button,
  Card,
  Code,
  Dialog,
  Field,
  Form,
  Stack,
  TableCard,
  call,
  useCommand,
} from 'troupe/inspector'
import { formatUsd } from './format.ts'
import type { KeyInfo } from '../keys/key-store.ts'

export function Keys() {
  const keys = useCommand<KeyInfo[]>('gateway key ls', {}, { refreshMs: 2_000 })
  const [secret, setSecret] = useState('')
  return (
    <Stack>
      <TableCard
        title="Spend by key, across the cluster"
        label="Keys"
        rows={keys}
        rowKey={(key) => key.name}
        columns={[
          { title: 'Name', cell: (key) => key.name },
          { title: 'Requests', cell: (key) => key.requests, numeric: true },
          { title: 'Spent', cell: (key) => formatUsd(key.spentUsd), numeric: true },
          { title: 'Reserved', cell: (key) => formatUsd(key.reservedUsd), numeric: true },
          {
            title: 'Budget',
            cell: (key) =>
              typeof key.budgetUsd === 'number'
                ? `${formatUsd(key.budgetUsd)} (${key.period ?? 'total'})`
                : 'No limit',
          },
          { title: 'Per minute', cell: (key) => key.requestsPerMinute ?? 'No limit' },
          { title: 'Cache', cell: (key) => key.cache },
          { title: 'Actions', cell: actions },
        ]}
      />
      <Card title="New key">
        <Form<Record<string, unknown>>
          inline
          reset
          submit="Create key"
          requires="operate"
          onSubmit={async (values) =>
            setSecret((await call<{ key: string }>('gateway key create', values)).key)
          }
        >
          <Field label="Name" name="name" required />
          <Field label="Budget in dollars" name="budget" type="number" />
          <Field label="Period" name="period" options={['month', 'day', 'total']} />
          <Field label="Requests per minute" name="rpm" type="number" />
          <Field label="Cache" name="cache" options={['exact', 'always', 'semantic', 'off']} />
          <Field label="Redact personal data" name="redact" type="checkbox" />
        </Form>
      </Card>
      {secret && (
        <Dialog title="Copy the key now" onClose={() => setSecret('')}>
          <p>It is not shown again.</p>
          <Code>{`OPENAI_BASE_URL=${location.origin}/v1\nOPENAI_API_KEY=${secret}`}</Code>
        </Dialog>
      )}
    </Stack>
  )
}

function actions({ name, isRevoked }: KeyInfo) {
  if (isRevoked) return <Badge tone="bad">revoked</Badge>
  if (name === 'internal') return <span className="muted">Playground and agents</span>
  return (
    <Button
      danger
      requires="operate"
      confirm={`Revoke "${name}"?`}
      onClick={() => call('gateway key revoke', { name })}
    >
      Revoke
    </Button>
  )
}
