// Stored work that has met a bug, and hung handlers and steps, with their actions.
import { useState } from 'react'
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
import { useFeed } from '../data/queries.ts'
import type { ClusterView } from '../../cluster-monitor.ts'
import type { ReactNode } from 'react'
import type { StuckList } from '../../../commands/built-in/stuck/stuck.ts'

/** Each reading of the list is audited, so it is read again only when a node's count changes. */
export function StuckWork({ path }: { path: string | undefined }): ReactNode {
  const { can } = useSession()
  const { nodes = [] } = useFeed<ClusterView>('inspector cluster').data ?? {}
  const counts = nodes.map(({ statistics }) => (statistics?.stuckItems ?? 0) + (statistics?.hung?.total ?? 0))
  return can('operate') && counts.some(Boolean) && <StuckItems path={path} counts={counts.join()} />
}

function StuckItems({ path, counts }: { path: string | undefined; counts: string }): ReactNode {
  const { data, error, refresh } = useCommand<StuckList>('stuck ls', { path, limit: 10 })
  const [readCounts, setReadCounts] = useState(counts)
  if (readCounts !== counts) {
    setReadCounts(counts)
    refresh()
  }
  const { items = [], hung = [], total = 0 } = data ?? {}
  const rows = [
    ...hung.map(({ id, kind, name, path: of, sinceMs }) => ({
      id,
      kind,
      path: of,
      message: name,
      payload: null,
      since: sinceMs,
      line: null,
      error: 'Hung: it has not ended',
    })),
    ...items,
  ]
  if (rows.length === 0) return <ErrorNotice error={error} />
  const act = (action: string, selection: object): Promise<unknown> =>
    call(`stuck ${action}`, selection).finally(refresh)
  return (
    <Card flush title={`Stuck work: ${total + hung.length}`}>
      <Table
        label="Stuck work"
        rows={rows}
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
                {kind !== 'run' && kind !== 'step' && (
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
