// Samples the cluster while a client is subscribed, and keeps a short history for the charts.
import { cluster as clusterStatus } from '../commands/built-in/cluster/status.ts'
import { ClusterTotals } from './cluster-totals.ts'
import { shared } from './feed.ts'
import { execute } from '../commands/framework/dispatch/execute.ts'
import type { Totals } from './cluster-totals.ts'
import type { Marker, Timeline } from './timeline.ts'
import type { Node } from '../node.ts'
import type { NodeReport, NodeStatistics } from '../commands/admin/statistics/statistics.ts'

/** How far back the inspector's charts go. */
const chartHistoryMsMax = 300_000
/** How long the inspector lists a lost node. */
const lostShownMsMax = 86_400_000
/** After a longer gap, a difference of counters is no longer a current rate. */
const gapMs = 15_000

export interface NodeSample {
  /** Messages per second; null in the first sample. */
  readonly rate: number | null
  /** 1 is one core. */
  readonly cpu: number | null
  readonly waiting: number
  readonly rssBytes: number
}

export interface ClusterView {
  readonly nodes: readonly NodeReport[]
  /** Null without a cluster. */
  readonly council: {
    readonly leader: string | null
    readonly voters: readonly string[]
    readonly term: number
    readonly view: number
    readonly hasLease: boolean
    /** Roots that are waiting for a node or still starting on one. */
    readonly recovering: number
  } | null
  /** Nodes that were removed without leaving, and have not returned. */
  readonly lost: readonly { readonly name: string; readonly atMs: number; readonly why: string }[]
  /** With the last readings of lost nodes and threads. */
  readonly totals: Totals
  readonly markers: readonly Marker[]
  /** By ISO time and node name, so that a delta carries only the new sample. */
  readonly history: Readonly<Record<string, Readonly<Record<string, NodeSample>>>>
}

export function monitorCluster(node: Node, timeline: Timeline): () => Promise<ClusterView> {
  const history = new Map<string, Record<string, NodeSample>>()
  const totals = new ClusterTotals()
  let previous = new Map<string, NodeStatistics>()
  return shared(async () => {
    const nodes = await node.admin.nodes()
    const readings = nodes.flatMap(({ statistics }) => statistics ?? [])
    const nowMs = Date.now()
    const lastMs = Date.parse([...history.keys()].at(-1) ?? '')
    // An empty sample breaks the lines for the time without subscribers.
    if (nowMs - lastMs > gapMs) history.set(new Date(lastMs + 1).toISOString(), {})
    history.set(
      new Date(nowMs).toISOString(),
      Object.fromEntries(readings.map((now) => [now.node, sampleOf(now, previous.get(now.node))])),
    )
    for (const at of history.keys()) {
      if (Date.parse(at) > nowMs - chartHistoryMsMax) break
      history.delete(at)
    }
    previous = new Map(readings.map((reading) => [reading.node, reading]))
    return {
      nodes,
      council: await councilOf(node),
      lost: lostNodes(node, nodes),
      totals: totals.add(readings),
      markers: timeline.markers(nowMs - chartHistoryMsMax),
      history: Object.fromEntries(history),
    }
  })
}

export function sampleOf(now: NodeStatistics, before: NodeStatistics = now): NodeSample {
  const { waiting, rssBytes } = now
  const elapsedMs = now.atMs - before.atMs
  if (elapsedMs <= 0 || elapsedMs > gapMs || now.uptimeMs < elapsedMs)
    return { rate: null, cpu: null, waiting, rssBytes }
  // Compared by thread, because one that was silent or replaced has no matching reading.
  let handled = 0
  for (const thread of now.threads)
    handled += thread.handled - (before.threads.find(({ id }) => id === thread.id) ?? thread).handled
  return {
    rate: Math.round((handled * 10_000) / elapsedMs) / 10,
    cpu: (now.cpuMs - before.cpuMs) / elapsedMs,
    waiting,
    rssBytes,
  }
}

async function councilOf(node: Node): Promise<ClusterView['council']> {
  if (node.cluster === undefined) return null
  const { leader, voters, term, view, mayAct, homeless, unsettled } = await execute(
    node,
    clusterStatus,
    {},
    new AbortController(),
  )
  return { leader, voters, term, view, hasLease: mayAct, recovering: homeless + unsettled }
}

export function lostNodes(
  { cluster }: Node,
  members: readonly Pick<NodeReport, 'name'>[],
): ClusterView['lost'] {
  const latest = new Map(cluster?.facts.ended().map((ended) => [ended.name, ended]))
  for (const { name } of members) latest.delete(name)
  return [...latest.values()]
    .filter(
      ({ end, decision, isVisitor }) =>
        !isVisitor && end !== 'left' && decision.atMs > Date.now() - lostShownMsMax,
    )
    .map(({ name, decision: { atMs, why } }) => ({ name, atMs, why }))
}
