// Stored work that has met a bug, with its actions.
import {
  ActorLink,
  Button,
  call,
  Card,
  ErrorNotice,
  formatTime,
  Row,
  Table,
  useCommand,
  useSession,
} from '../index.ts'
import { shorten } from '../data/format.ts'
import type { ReactNode } from 'react'
import type { StuckList } from '../../../commands/repair/stuck.ts'

export function StuckWork({ path }: { path: string | undefined }): ReactNode {
  const { can } = useSession()
  const { data, error, refresh } = useCommand<StuckList>(
    'stuck ls',
    can('operate') ? { path, limit: 10 } : null,
    { refreshMs: 3_000 },
  )
  if (data === undefined || data.items.length === 0) return <ErrorNotice error={error} />
  const act = (action: string, selection: object): Promise<unknown> =>
    call(`stuck ${action}`, selection).finally(refresh)
  return (
    <Card flush title={`Stuck work: ${data.total}`}>
      <Table
        label="Stuck work"
        rows={data.items}
        rowKey={({ id }) => id}
        columns={[
          { title: 'Since', cell: ({ since }) => <time>{formatTime(since)}</time> },
          { title: 'Entity', cell: (item) => <ActorLink path={item.path} /> },
          {
            title: 'Work',
            cell: ({ kind, message, payload }) => (
              <>
                {kind} {message} {payload !== null && <code>{shorten(JSON.stringify(payload), 60)}</code>}
              </>
            ),
          },
          {
            title: 'Error',
            cell: (item) => (
              <>
                {item.line && <code>{item.line}</code>} {item.error}
              </>
            ),
          },
          {
            title: 'Actions',
            cell: ({ id, kind, message }) => (
              <Row>
                <Button onClick={() => act('retry', { id })}>Retry</Button>
                {kind !== 'run' && (
                  <Button
                    danger
                    confirm={`The ${kind} "${message}" will never be handled.`}
                    onClick={() => act('discard', { id })}
                  >
                    Discard
                  </Button>
                )}
              </Row>
            ),
          },
        ]}
      />
    </Card>
  )
}
