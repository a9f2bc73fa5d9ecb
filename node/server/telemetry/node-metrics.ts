// The node's metrics, computed from its counters at each scrape. No label holds an actor path or key.
import { cluster as clusterStatus } from '../../commands/built-in/cluster/status.ts'
import { healthOf } from '../http/routes/health-routes.ts'
import { packageVersion } from '../../platform/version.ts'
import { execute } from '../../commands/framework/dispatch/execute.ts'
import type { AppMetric } from '../../apps/app.ts'
import type { ClusterStatus } from '../../commands/built-in/cluster/status.ts'
import type {
  DefinitionStatistics,
  NodeStatistics,
  ReplicaStatistics,
  ThreadStatistics,
} from '../../commands/admin/statistics/statistics.ts'
import type { Node } from '../../node.ts'
import type { RelayStatistics } from '../../../transports/mesh/tunnels/tunnels.ts'

/** Definitions with their own metric label; the rest are reported as "(other)". */
export const labelledDefinitionsMax = 200

type Values = AppMetric['values']

export async function nodeMetrics(node: Node): Promise<AppMetric[]> {
  const statistics = await node.admin.statistics()
  const backlogs = await node.queries.backlogs()
  const status = node.cluster && (await execute(node, clusterStatus, {}, new AbortController()))
  return [
    metric('build_info', 'The version and the node name.', [
      { labels: { version: packageVersion(), node: node.name }, value: 1 },
    ]),
    metric('process_cpu_seconds_total', 'CPU time of the process.', statistics.cpuMs / 1_000),
    metric('process_resident_memory_bytes', 'Resident memory of the process.', statistics.rssBytes),
    metric('uptime_seconds', 'Time since the node started.', statistics.uptimeMs / 1_000),
    metric(
      'impaired',
      '1 while a disk or the network keeps the node from serving.',
      Number(['impaired', 'failed'].includes(healthOf(node))),
    ),
    metric(
      'stuck_items',
      'Reliable messages, timers, runs, cron occurrences and projections that wait for a fix of the app.',
      node.entityManager.stuck.count + node.projections.list.filter((one) => one.status === 'failed').length,
    ),
    metric(
      'hung_items',
      'Handlers and workflow steps that have run for too long.',
      node.entityManager.hung.list().length,
    ),
    metric(
      'unreadable_entities',
      'Entities whose stored data this release has failed to read in the last ten minutes, up to 10,000.',
      statistics.unreadable ?? 0,
    ),
    metric(
      'shards_by_copies',
      'Shards with records, by the number of their whole copies on nodes that are up.',
      statistics.copies?.shards.map((value, copies) => ({ labels: { copies: String(copies) }, value })) ?? [],
    ),
    metric(
      'stopped_roots_by_copies',
      'Roots that have records and do not run, by the number of their whole copies on nodes that are up.',
      statistics.copies?.stopped?.roots.map((value, copies) => ({
        labels: { copies: String(copies) },
        value,
      })) ?? [],
    ),
    metric(
      'diverged_copies_total',
      "Copies that differed from their owner's, and were saved in diverged/.",
      statistics.copies?.diverged ?? 0,
    ),
    metric(
      'index_waiting_entities',
      'Entities that an index has yet to take in.',
      backlogs.map(({ type, waiting, failed }) => ({
        labels: { definition: type },
        value: waiting - failed,
      })),
    ),
    metric(
      'index_failed_entities',
      'Entities that cannot be indexed.',
      backlogs.map(({ type, failed }) => ({ labels: { definition: type }, value: failed })),
    ),
    ...threadMetrics(statistics),
    ...definitionMetrics(statistics),
    ...(status === undefined ? [] : clusterMetrics(status, statistics)),
    ...(node.cluster === undefined ? [] : relayMetrics(node.cluster.peerNetwork.mesh.relayed)),
  ]
}

/** A name that ends in `_total` is a counter. */
export function metric(name: string, help: string, values: Values | number): AppMetric {
  return {
    name: `troupe_${name}`,
    help,
    type: name.endsWith('_total') ? 'counter' : 'gauge',
    values: typeof values === 'number' ? [{ value: values }] : values,
  }
}

export function labelled(
  label: string,
  counts: Readonly<Record<string, number>>,
  others: Record<string, string> = {},
): Values {
  return Object.entries(counts).map(([key, value]) => ({ labels: { ...others, [label]: key }, value }))
}

/** Counters are per thread, so that a replaced thread is an ordinary counter reset. */
function threadMetrics({ threads, silentThreads, threadsReplaced }: NodeStatistics): AppMetric[] {
  const each = (read: (thread: ThreadStatistics) => number): Values =>
    threads.map((thread) => ({ labels: { thread: String(thread.slot) }, value: read(thread) }))
  // The commonest reason starts at zero, so that a rate exists before the first dead letter.
  const deadLetters = threads.flatMap(({ slot, deadReasons }) =>
    labelled('reason', { 'handler-failed': 0, ...deadReasons }, { thread: String(slot) }),
  )
  return [
    metric(
      'messages_handled_total',
      'Messages that actors have handled.',
      each(({ handled }) => handled),
    ),
    metric(
      'actor_restarts_total',
      'Actor restarts.',
      each(({ restarts }) => restarts),
    ),
    metric(
      'actors_given_up_total',
      'Actors that supervision has ended for good after a failure.',
      each(({ givenUp }) => givenUp?.total ?? 0),
    ),
    metric('dead_letters_total', 'Messages that were not handled.', deadLetters),
    metric(
      'thread_busy_seconds_total',
      'Time that the event loop spent working.',
      each(({ activeMs }) => activeMs / 1_000),
    ),
    metric(
      'thread_heap_bytes',
      'JavaScript heap in use.',
      each(({ heapBytes }) => heapBytes),
    ),
    metric('threads_unresponsive', 'Threads that did not respond to this scrape.', silentThreads.length),
    metric('thread_replacements_total', 'Threads that were lost and replaced.', threadsReplaced),
  ]
}

function definitionMetrics({ threads }: NodeStatistics): AppMetric[] {
  const rows = threads.flatMap(({ definitions }) => definitions)
  const named = new Set(
    [...new Set(rows.map(({ definition }) => definition))].toSorted().slice(0, labelledDefinitionsMax),
  )
  const groups = [...Map.groupBy(rows, ({ definition }) => (named.has(definition) ? definition : '(other)'))]
  const each = (
    key: Exclude<keyof DefinitionStatistics, 'definition'>,
    combine = (a: number, b: number) => a + b,
  ): Values =>
    groups.map(([definition, group]) => ({
      labels: { definition },
      value: group.reduce((total, row) => combine(total, row[key]), 0),
    }))
  return [
    metric('actors', 'Live actors.', each('actors')),
    metric('actors_failed', 'Actors that are waiting for a restart.', each('failed')),
    metric('mailbox_messages', 'Queued messages.', each('waiting')),
    metric('mailbox_depth_max', 'Messages in the longest mailbox.', each('waitingMax', Math.max)),
  ]
}

function relayMetrics({ bytes, throttledBytes }: RelayStatistics): AppMetric[] {
  return [
    metric('relay_bytes_total', 'Bytes forwarded for other nodes.', bytes),
    metric('relay_throttled_bytes_total', 'Bytes that the relay quota delayed.', throttledBytes),
  ]
}

function clusterMetrics(
  status: ClusterStatus,
  { peers, replicas, lease, slowness, syncMs = 0 }: NodeStatistics,
): AppMetric[] {
  const worst = (read: (replica: ReplicaStatistics) => number): number => Math.max(0, ...replicas.map(read))
  return [
    metric(
      'cluster_quorum',
      '1 if the node holds a lease from a majority of the voters.',
      Number(status.mayAct),
    ),
    metric(
      'cluster_lease_pauses_total',
      'Times that actors paused because the lease expired.',
      lease?.pauses ?? 0,
    ),
    metric(
      'cluster_sync_seconds',
      'How long a recent write took to become durable on the disk or in PostgreSQL.',
      syncMs / 1_000,
    ),
    metric(
      'cluster_slow',
      '1 while the node is slow for that cause: disk, pauses or database.',
      labelled('cause', {
        disk: 0,
        pauses: 0,
        database: 0,
        link: 0,
        ...(slowness && { [slowness.cause]: 1 }),
      }),
    ),
    metric('cluster_leader', '1 if the node leads the council.', Number(status.leader === status.node)),
    metric('cluster_members', 'Members as this node sees them.', labelled('status', status.members)),
    metric('cluster_links', 'Members that this node is connected to.', peers.length),
    metric('cluster_view', 'Number of the membership view.', status.view),
    metric(
      'cluster_roots_recovering',
      'Roots that wait for a node or are starting on one.',
      status.homeless + status.unsettled,
    ),
    metric(
      'cluster_rejections_total',
      'Rejected connections, calls and messages.',
      labelled('reason', status.refused),
    ),
    metric(
      'replica_lag_seconds',
      'Longest outstanding response from a journal replica.',
      worst(({ lateMs }) => lateMs / 1_000),
    ),
    metric(
      'replica_out_of_sync',
      'Roots and shards that the least complete replica lacks.',
      worst(({ assigned, inSync }) => assigned - inSync),
    ),
  ]
}
