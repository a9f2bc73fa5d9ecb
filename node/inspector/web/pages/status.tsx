// How the states of actors, nodes and the cluster are worded and coloured.
import { Badge, Notice, useCommand } from '../index.ts'
import { plural } from '../data/format.ts'
import { isVisitor } from '../../../../runtime/cluster/state/member.ts'
import type { ActorStatus } from '../../../../runtime/cell/diagnostics/inspect.ts'
import type { ClusterView } from '../../cluster-monitor.ts'
import type { NodeReport } from '../../../commands/admin/statistics/statistics.ts'
import type { ReactNode } from 'react'
import type { Tone } from '../index.ts'

/** A node that was lost earlier may have been replaced, so it is only listed. */
const degradedMs = 300_000

const actorTones: Record<ActorStatus | 'passivated', Tone> = {
  running: 'good',
  busy: 'info',
  starting: 'info',
  suspended: 'warn',
  stopping: 'warn',
  failed: 'bad',
  ended: 'neutral',
  passivated: 'neutral',
}

export function StatusBadge({ status }: { status: keyof typeof actorTones }): ReactNode {
  return <Badge tone={actorTones[status]}>{status}</Badge>
}

export function nodeState({ status, statistics, labels }: NodeReport): { text: string; tone: Tone } {
  if (isVisitor({ labels })) return { text: 'visiting', tone: 'neutral' }
  if (statistics === null) return { text: 'unreachable', tone: 'bad' }
  if (statistics.isFrozen) return { text: 'frozen', tone: 'bad' }
  if (statistics.silentThreads.length > 0) return { text: 'partly blocked', tone: 'warn' }
  if (statistics.slowness !== undefined)
    return { text: status === 'up' ? 'slow' : `slow and ${status}`, tone: 'warn' }
  return { text: status, tone: status === 'up' ? 'good' : 'warn' }
}

export function HealthNotice({ view: { nodes, council, lost } }: { view: ClusterView }): ReactNode {
  if (council?.hasLease === false)
    return (
      <Notice tone="bad">
        <strong>No quorum.</strong> This node has no lease from a majority of the voters or from PostgreSQL,
        so its actors are paused.
      </Notice>
    )
  const hosts = nodes.filter((node) => !isVisitor(node))
  const { unavailable = 0, unprotected = 0 } =
    hosts.find(({ statistics }) => statistics?.copies)?.statistics?.copies ?? {}
  if (unavailable > 0)
    return (
      <Notice tone="bad">
        <strong>Data is unavailable.</strong> No node that is up has a whole copy of{' '}
        {plural(unavailable, 'shard')}.
      </Notice>
    )
  const problems = [
    ...(unprotected > 0 ? [`${plural(unprotected, 'shard')} on one disk only`] : []),
    ...hosts
      .filter((node) => nodeState(node).tone !== 'good')
      .map((node) => `${node.name} is ${nodeState(node).text}`),
    ...lost.filter(({ atMs }) => atMs > Date.now() - degradedMs).map(({ name }) => `${name} was lost`),
    ...(council?.recovering ? [`${plural(council.recovering, 'root actor')} not yet recovered`] : []),
  ]
  if (problems.length > 0)
    return (
      <Notice tone="warn">
        <strong>Degraded:</strong> {problems.join(', ')}.
      </Notice>
    )
  return (
    <Notice tone="good">
      <strong>{plural(hosts.length, 'node')} up.</strong>{' '}
      {council === null
        ? 'Running without a cluster.'
        : `The cluster has quorum, led by ${council.leader ?? 'a node yet to be elected'}.`}
    </Notice>
  )
}

export function UpgradeNotice({ view }: { view: ClusterView }): ReactNode {
  const { data } = useCommand<{ isFinalized?: boolean }>('cluster', view.council && {}, { refreshMs: 10_000 })
  if (data?.isFinalized !== false) return null
  return (
    <Notice tone="info">
      <strong>The upgrade of Troupe is not finalized.</strong> Nodes can still return to the previous release.
      Once all run this one and you want to keep it, run <code>troupe cluster finalize</code>.
    </Notice>
  )
}
