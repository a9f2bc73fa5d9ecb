// Lists, creates, changes and revokes API keys.
import { useState } from 'react'
import {
  Badge,
  Button,
  Card,
  Code,
  Dialog,
  Field,
  Form,
  Row,
  Stack,
  TableCard,
  call,
  formatTime,
  useCommand,
} from 'troupe/inspector'
import { formatUsd } from './format.ts'
import type { KeyInfo } from '../keys/key-store.ts'
import type { RequestRecord } from '../statistics.ts'

export function Keys() {
  const keys = useCommand<KeyInfo[]>('gateway key ls', {}, { refreshMs: 2_000 })
  const [secret, setSecret] = useState('')
  const [edited, edit] = useState<KeyInfo>()
  const recent = useCommand<RequestRecord[]>('gateway requests', {}, { refreshMs: 2_000 }).data ?? []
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
          { title: 'Status', cell: (key) => <Status info={key} recent={recent} /> },
          { title: 'Actions', cell: (key) => actions(key, () => edit(key)) },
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
      {edited && (
        <Dialog title={`Budget of ${edited.name}`} onClose={() => edit(undefined)}>
          <Form<Record<string, unknown>>
            submit="Save budget"
            requires="operate"
            onSubmit={async (values) => {
              await call('gateway key update', { ...values, name: edited.name })
              edit(undefined)
            }}
          >
            <Field
              label="New budget in dollars"
              name="budget"
              type="number"
              min={0}
              required
              defaultValue={edited.budgetUsd}
            />
            <Field
              label="For each"
              name="period"
              options={['month', 'day', 'total']}
              defaultValue={edited.period ?? 'total'}
            />
          </Form>
        </Dialog>
      )}
      {secret && (
        <Dialog title="Copy the key now" onClose={() => setSecret('')}>
          <p>It is not shown again.</p>
          <Code>{`OPENAI_BASE_URL=${location.origin}/v1\nOPENAI_API_KEY=${secret}`}</Code>
        </Dialog>
      )}
    </Stack>
  )
}

/** A request reserves its highest cost, so calls are often refused before the whole budget is spent. */
function Status({ info, recent }: { info: KeyInfo; recent: readonly RequestRecord[] }) {
  if (info.isRevoked) return <Badge tone="bad">revoked</Badge>
  if (info.spentUsd >= (info.budgetUsd ?? Infinity))
    return <Badge tone="bad">refused: the budget is spent</Badge>
  const last = recent.filter(({ key }) => key === info.name).toSorted((a, b) => b.atMs - a.atMs)[0]
  if (last === undefined || !/^(gateway-budget|gateway-rate|model-price)-/.test(last.outcome))
    return <Badge tone="good">ok</Badge>
  return (
    <Badge tone="bad">
      refused at {formatTime(last.atMs)}: {last.outcome}
    </Badge>
  )
}

function actions({ name, isRevoked }: KeyInfo, editBudget: () => void) {
  if (isRevoked) return null
  return (
    <Row>
      <Button requires="operate" onClick={editBudget}>
        Change budget
      </Button>
      {name === 'internal' ? (
        <span className="muted">Playground and agents</span>
      ) : (
        <Button
          danger
          requires="operate"
          confirm={`Revoke "${name}"?`}
          onClick={() => call('gateway key revoke', { name })}
        >
          Revoke
        </Button>
      )}
    </Row>
  )
}
