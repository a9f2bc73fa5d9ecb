// Stored work that has met a bug, and hung handlers and steps, with their actions.
import { useState } from 'react'
import {
  ActorLink,
  Button,
  call,
  Card,
  ErrorNotice,
  formatTime,
  Link,
  Row,
  toast,
  Table,
  useCommand,
  useSession,
} from '../index.ts'
import { shorten } from '../data/format.ts'
import { useFeed } from '../data/queries.ts'
import type { ClusterView } from '../../cluster-monitor.ts'
import type { ReactNode } from 'react'
import { lossText } from '../../../commands/built-in/stuck/loss-text.ts'
import { readablePath } from '../../../commands/framework/format/readable-path.ts'
import { Pager, useCursors } from '../pages/pager.tsx'
import type { StuckActed, StuckList } from '../../../commands/built-in/stuck/stuck.ts'

const pageRows = 10

/** Each reading of the list is audited, so it is read again only when a node's count changes. */
export function StuckWork({ path }: { path: string | undefined }): ReactNode {
  const { can } = useSession()
  const { nodes = [] } = useFeed<ClusterView>('inspector cluster').data ?? {}
  const counts = nodes.map(({ statistics }) => (statistics?.stuckItems ?? 0) + (statistics?.hung?.total ?? 0))
  const hungTotal = nodes.reduce((sum, { statistics }) => sum + (statistics?.hung?.total ?? 0), 0)
  return (
    can('operate') &&
    counts.some(Boolean) && <StuckItems path={path} counts={counts.join()} hungTotal={hungTotal} />
  )
}

function StuckItems({
  path,
  counts,
  hungTotal,
}: {
  path: string | undefined
  counts: string
  hungTotal: number
}): ReactNode {
  const cursors = useCursors({ path })
  const offset = Number(cursors.after ?? 0)
  const { data, error, refresh } = useCommand<StuckList>('stuck ls', { path, limit: pageRows, offset })
  const [readCounts, setReadCounts] = useState(counts)
  if (readCounts !== counts) {
    setReadCounts(counts)
    refresh()
  }
  const { items = [], hung = [], total = 0 } = data ?? {}
  const rows = [
    ...(offset === 0 ? hung : []).map((item) => ({
      id: item.id,
      kind: item.kind,
      path: item.path,
      message: item.name,
      payload: null,
      since: item.sinceMs,
      line: null,
      error: 'Hung: it has not ended',
      needsDecision: false,
      loss: lossText(item),
    })),
    ...Array.from(items, (item) => ({ ...item, loss: undefined })),
  ]
  if (rows.length === 0 && offset === 0) return <ErrorNotice error={error} />
  const act = async (action: 'retry' | 'discard', id: string, kind: string): Promise<void> => {
    const { count } = await call<StuckActed>(`stuck ${action}`, { id }).finally(refresh)
    const isHung = kind === 'handler' || kind === 'step'
    if (count === 0) toast('It is no longer stuck')
    else if (isHung) toast(`The hung ${kind} was ended`)
    else
      toast(
        action === 'discard' ? 'It was discarded' : 'It is being tried again, and stays listed if it fails',
      )
  }
  return (
    <Card
      flush
      title={`Stuck work: ${total + (path === undefined ? Math.max(hungTotal, hung.length) : hung.length)}`}
    >
      <Table
        label="Stuck work"
        rows={rows}
        rowKey={({ id }) => id}
        columns={[
          { title: 'Since', cell: ({ since }) => <time>{formatTime(since)}</time> },
          {
            title: 'Entity',
            cell: (item) =>
              item.kind === 'run' || item.kind === 'step' ? (
                <Link page="run" params={{ path: item.path }}>
                  {readablePath(item.path)}
                </Link>
              ) : (
                <ActorLink path={item.path} />
              ),
          },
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
            cell: ({ id, kind, message, path: of, needsDecision, loss }) => (
              <Row>
                {needsDecision === true ? (
                  <Link page="run" params={{ path: of }}>
                    Decide
                  </Link>
                ) : (
                  <Button danger={loss !== undefined} confirm={loss} onClick={() => act('retry', id, kind)}>
                    {kind === 'step' && loss !== undefined ? 'Abort the attempt' : 'Retry'}
                  </Button>
                )}
                {kind !== 'run' && kind !== 'step' && (
                  <Button
                    danger
                    confirm={`The ${kind} "${message}" will never be handled. ${loss ?? ''}`}
                    onClick={() => act('discard', id, kind)}
                  >
                    Discard
                  </Button>
                )}
              </Row>
            ),
          },
        ]}
      />
      <Pager cursors={cursors} next={offset + pageRows < total ? String(offset + pageRows) : null} />
    </Card>
  )
}
