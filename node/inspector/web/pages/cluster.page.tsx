// The cluster map: members, links, quorum and replicas.
import {
  Badge,
  Button,
  call,
  Card,
  formatBytes,
  formatDuration,
  formatTime,
  Graph,
  Link,
  Loaded,
  navigate,
  Page,
  Stat,
  Stats,
  toast,
  useCommand,
} from '../index.ts'
import { HealthNotice, nodeState, UpgradeNotice } from './status.tsx'
import { ActorMap } from './actors/actor-map.tsx'
import { plural } from '../data/format.ts'
import { useFeed } from '../data/queries.ts'
import { TableCard } from '../components/table.tsx'
import type { ClusterView } from '../../cluster-monitor.ts'
import type { DrainOutcome } from '../../../commands/node-admin.ts'
import type { GraphEdge, GraphNode } from '../index.ts'
import type { NodeReport, RouteLine } from '../../../commands/admin/statistics/statistics.ts'
import type { RouteList } from '../../../commands/built-in/routes/routes.ts'
import type { ReactNode } from 'react'

/** A ring of more nodes is unreadable. The tables below it have the routes and replicas at any size. */
const ringNodes = 24

export default function Cluster(): ReactNode {
  const cluster = useFeed<ClusterView>('inspector cluster')
  const count = cluster.data?.nodes.length ?? 0
  const input = count > 1 ? { node: 'all', indirect: count > meshNodes } : null
  const routes = useCommand<RouteList>('routes', input, { refreshMs: 2_000 }).data?.routes ?? []
  return (
    <Page title="Cluster">
      <Loaded query={cluster}>
        {(view) => (
          <>
            <HealthNotice view={view} />
            <UpgradeNotice view={view} />
            <Quorum {...view} />
            <ActorMap />
            {count <= ringNodes && (
              <Card
                title="Map"
                flush
                actions={<small className="muted">Each arrow is a link as its source node sees it</small>}
              >
                <Graph
                  label="Cluster map"
                  layout="circle"
                  height={340}
                  nodes={boxesOf(view)}
                  edges={linksOf(view, routes)}
                  onSelect={(node) => navigate('actors', { node })}
                />
              </Card>
            )}
            <Members {...view} />
            {count > 1 && <Routes routes={routes} />}
            <Traffic {...view} />
            <Replicas {...view} />
          </>
        )}
      </Loaded>
    </Page>
  )
}

function Quorum({ council, nodes }: ClusterView): ReactNode {
  if (council === null) return null
  const { voters, leader, term, view, recovering } = council
  const reachable = nodes.filter(
    ({ name, statistics }) => statistics !== null && voters.includes(name),
  ).length
  const needed = Math.floor(voters.length / 2) + 1
  const differing = nodes.filter(({ statistics }) => statistics !== null && statistics.view !== view).length
  return (
    <Stats>
      {voters.length === 0 && council.leader !== null ? (
        <Stat label="Coordination" value="PostgreSQL" hint="one node is enough" />
      ) : (
        <Stat
          label="Voters reachable"
          value={`${reachable} of ${voters.length}`}
          hint={`quorum needs ${needed}`}
          tone={reachable < needed ? 'bad' : undefined}
        />
      )}
      <Stat label="Leader" value={leader ?? 'none'} hint={`term ${term}`} />
      <Stat
        label="Membership view"
        value={view}
        hint={differing === 0 ? 'reachable nodes agree' : `differs on ${plural(differing, 'node')}`}
      />
      <Stat
        label="Recovering"
        value={recovering}
        hint="root actors"
        tone={recovering > 0 ? 'warn' : undefined}
      />
    </Stats>
  )
}

function boxesOf({ nodes, lost, council }: ClusterView): GraphNode[] {
  const members = nodes.map((node): GraphNode => {
    const { text, tone } = nodeState(node)
    const { name, statistics } = node
    return {
      id: name,
      label: name === council?.leader ? `${name} · leader` : name,
      tone,
      detail: statistics ? `${text} · ${plural(statistics.actors, 'actor')}` : text,
    }
  })
  const former = lost.map(({ name }): GraphNode => ({ id: name, label: name, tone: 'bad', detail: 'lost' }))
  return [...members, ...former].toSorted((a, b) => a.id.localeCompare(b.id))
}

/** Above this many nodes a full mesh is unreadable, so only links to replicas and routed connections are drawn. */
const meshNodes = 8

function linksOf({ nodes }: ClusterView, routes: readonly RouteLine[]): GraphEdge[] {
  const routed = new Map(
    routes.flatMap(({ node, to, via }) => (via.length === 0 ? [] : [[`${node} ${to}`, via]])),
  )
  return nodes.flatMap(({ name: from, statistics }) =>
    nodes.flatMap(({ name: to }): GraphEdge[] => {
      if (statistics === null || from === to) return []
      const via = routed.get(`${from} ${to}`)
      // Both directions take the same path, so one arrow has the label.
      if (via !== undefined)
        return [
          { from, to, label: from < to ? `via ${via.join(', ')}` : undefined, tone: 'warn', dashed: true },
        ]
      const replica = statistics.replicas.find(({ node }) => node === to)
      if (replica === undefined && nodes.length > meshNodes) return []
      if (!statistics.peers.includes(to))
        return [{ from, to, label: 'not connected', tone: 'bad', dashed: true }]
      return [
        replica
          ? { from, to, label: 'replicates', tone: replica.inSync < replica.assigned ? 'warn' : 'info' }
          : { from, to },
      ]
    }),
  )
}

type MemberRow = Pick<NodeReport, 'name' | 'rttMs' | 'statistics'> &
  ({ readonly loss: ClusterView['lost'][number] } | (NodeReport & { readonly loss?: never }))

function Members({ nodes, lost, council }: ClusterView): ReactNode {
  const former = lost.map((loss): MemberRow => ({ name: loss.name, rttMs: null, statistics: null, loss }))
  return (
    <TableCard<MemberRow>
      title="Nodes"
      rows={[...nodes, ...former].toSorted((a, b) => a.name.localeCompare(b.name))}
      rowKey={({ name }) => name}
      columns={[
        {
          title: 'Node',
          cell: ({ name }) => (
            <Link page="actors" params={{ node: name }}>
              {name}
            </Link>
          ),
        },
        {
          title: 'Status',
          cell: (node) =>
            node.loss ? (
              <>
                <Badge tone="bad">lost</Badge>{' '}
                <small className="muted">
                  at {formatTime(node.loss.atMs)}: {node.loss.why}
                </small>
              </>
            ) : (
              <>
                <Badge tone={nodeState(node).tone}>{nodeState(node).text}</Badge>{' '}
                <small className="muted">
                  {(node.statistics?.impairment ?? node.statistics?.slowness)?.message}
                </small>
              </>
            ),
        },
        { title: 'Links', numeric: true, cell: ({ statistics }) => statistics?.peers.length },
        { title: 'Actors', numeric: true, cell: ({ statistics }) => statistics?.actors },
        { title: 'Threads', numeric: true, cell: ({ statistics }) => statistics?.threads.length },
        {
          title: 'Memory',
          numeric: true,
          cell: ({ statistics }) => statistics && formatBytes(statistics.rssBytes),
        },
        { title: 'Response', numeric: true, cell: ({ rttMs }) => rttMs !== null && formatDuration(rttMs) },
        {
          title: 'Uptime',
          numeric: true,
          cell: ({ statistics }) => statistics && formatDuration(statistics.uptimeMs),
        },
        { title: '', numeric: true, cell: (node) => council && !node.loss && <Drain {...node} /> },
      ]}
    />
  )
}

function Drain({ name, status }: NodeReport): ReactNode {
  if (status === 'draining')
    return (
      <Button requires="operate" onClick={() => call('drain', { node: name, undo: true })}>
        Undo drain
      </Button>
    )
  const drain = async (): Promise<void> => {
    const { moved, roots } = await call<DrainOutcome>('drain', { node: name })
    toast(`Moved ${plural(moved, 'root')} off ${name}; ${roots} left`, roots > 0 ? 'warn' : 'good')
  }
  return (
    <Button
      requires="operate"
      confirm={`All actors move off ${name}, and no new ones are placed there.`}
      onClick={drain}
    >
      Drain
    </Button>
  )
}

function Routes({ routes }: { readonly routes: readonly RouteLine[] }): ReactNode {
  // Both ends report each connection.
  const pairs = Map.groupBy(routes, ({ node, to }) => [node, to].toSorted().join(' '))
  const rows = [...pairs.values()]
    .flatMap((ends) => ends.toSorted((a, b) => a.node.localeCompare(b.node)).slice(0, 1))
    .toSorted(
      (a, b) => Number(a.state === 'direct') - Number(b.state === 'direct') || a.node.localeCompare(b.node),
    )
  return (
    <TableCard
      title="Routes"
      rows={rows}
      rowKey={({ node, to }) => `${node} ${to}`}
      empty="No indirect routes"
      columns={[
        { title: 'From', cell: ({ node }) => node },
        { title: 'To', cell: ({ to }) => to },
        {
          title: 'Path',
          cell: ({ state, via }) => (
            <Badge tone={state === 'down' ? 'bad' : state === 'routed' ? 'warn' : 'good'}>
              {state === 'routed' ? `via ${via.join(', ')}` : state}
            </Badge>
          ),
        },
        {
          title: 'Round trip',
          numeric: true,
          cell: ({ rttMs }) => rttMs !== null && formatDuration(rttMs),
        },
        { title: 'Loss', numeric: true, cell: ({ loss }) => loss !== null && `${Math.round(loss * 100)}%` },
        {
          title: 'Direct link',
          cell: ({ state, directRttMs }) =>
            directRttMs === null
              ? 'down'
              : state === 'routed'
                ? `up, ${formatDuration(directRttMs)}`
                : 'in use',
        },
        { title: 'Switches', numeric: true, cell: ({ switches }) => switches },
      ]}
    />
  )
}

function Traffic({ nodes }: ClusterView): ReactNode {
  const rows = nodes.flatMap(({ name: to, statistics }) =>
    Object.entries(statistics?.receivedBytes ?? {}).map(([from, bytes]) => ({ from, to, bytes })),
  )
  return (
    <TableCard
      title="Busiest links"
      rows={rows.toSorted((a, b) => b.bytes - a.bytes).slice(0, 20)}
      empty="There is no other node"
      columns={[
        { title: 'From', cell: ({ from }) => from },
        { title: 'To', cell: ({ to }) => to },
        {
          title: 'Payload since the connection opened',
          numeric: true,
          cell: ({ bytes }) => formatBytes(bytes),
        },
      ]}
    />
  )
}

function Replicas({ nodes }: ClusterView): ReactNode {
  const rows = nodes.flatMap(({ name, statistics }) =>
    (statistics?.replicas ?? []).map((replica) => ({ name, replica })),
  )
  return (
    <TableCard
      title="Journal replicas"
      rows={rows}
      empty="No journal is replicated"
      columns={[
        { title: 'Journal of', cell: ({ name }) => name },
        { title: 'Replica on', cell: ({ replica }) => replica.node },
        {
          title: 'State',
          cell: ({ replica }) =>
            replica.inSync < replica.assigned ? (
              <Badge tone="warn">catching up</Badge>
            ) : (
              <Badge tone="good">in sync</Badge>
            ),
        },
        {
          title: 'Roots and shards in sync',
          numeric: true,
          cell: ({ replica }) => `${replica.inSync} of ${replica.assigned}`,
        },
        { title: 'Actors with pending writes', numeric: true, cell: ({ replica }) => replica.behind },
        { title: 'Lag', numeric: true, cell: ({ replica }) => formatDuration(replica.lateMs) },
      ]}
    />
  )
}
