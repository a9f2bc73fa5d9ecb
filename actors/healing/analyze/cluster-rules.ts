// Recognizes symptoms that need a view of the whole cluster: lost nodes, uneven load and spare capacity.
import { percent } from '../finding.ts'
import { moveConsent, resizeRemedy } from '../plan/consent.ts'
import type { Config } from '../config.ts'
import type { Finding, NodeHealth, PoolReading } from '../finding.ts'
import type { PoolSize } from '../knowledge/store.ts'

export interface ClusterReading {
  readonly leader: string
  /** The nodes that accept actors, least loaded first. */
  readonly nodes: readonly NodeHealth[]
  readonly memberCount: number
  readonly lost: readonly { readonly name: string; readonly why: string }[]
  /** The nodes that were untrusted when they were last seen. */
  readonly untrusted?: ReadonlySet<string>
  readonly managed: readonly string[] | undefined
  readonly isProviderFull?: boolean
  readonly poolSizes: ReadonlyMap<string, PoolSize>
  /** For how long the load would have fitted on fewer nodes. */
  readonly idleForMs: number
  /** The sum of the nodes' loads that the daily and weekly profile expects soon. */
  readonly expectedLoad?: number
}

/** The mean over the nodes of the current, the forecast or the expected load, whichever is highest. */
export function demandOf(nodes: readonly NodeHealth[], expectedLoad: number = 0): number {
  const total = nodes.reduce((sum, { load, loadForecast }) => sum + Math.max(load, loadForecast), 0)
  return Math.max(total, expectedLoad) / nodes.length
}

export function clusterFindings(reading: ClusterReading, config: Config): Finding[] {
  const { nodes, poolSizes } = reading
  const lost = reading.lost.map(({ name, why }): Finding => ({
    kind: 'node-down',
    subject: name,
    node: name,
    severity: reading.untrusted?.has(name) === true ? 'warning' : 'critical',
    summary: `The node ${name} is down: ${why}`,
    value: 1,
  }))
  return [
    ...lost,
    ...nodes.flatMap(({ node, pools }) =>
      pools.flatMap((pool) => poolFinding(node, pool, poolSizes.get(pool.path)) ?? []),
    ),
    ...nodes.flatMap((node) => imbalance(node, nodes[0] ?? node, config) ?? []),
    ...capacityFindings(reading, config),
  ]
}

function poolFinding(
  node: string,
  { path, size, sizeMax, isIdle }: PoolReading,
  wanted: PoolSize | undefined,
): Finding | undefined {
  if (wanted === undefined) return undefined
  const base = { subject: path, node, severity: 'info', value: 1, series: `actor ${path} queued` } as const
  if (size === wanted.declared) {
    const remedies = [{ action: 'resize', args: { actor: path, size: wanted.size } }]
    return {
      ...base,
      kind: 'pool-reset',
      summary: `${path} is back at size ${size} instead of ${wanted.size}`,
      remedies,
    }
  }
  if (!isIdle || size < wanted.declared) return undefined
  const remedies = [resizeRemedy(path, Math.max(wanted.declared, Math.ceil(size / 2)), sizeMax)]
  return { ...base, kind: 'pool-idle', summary: `${path} needs fewer than its ${size} workers`, remedies }
}

/** Moving a node's only busy root would only move the problem. */
function imbalance(
  { node, load, busyRoots, taskFreeRoots = [] }: NodeHealth,
  least: NodeHealth,
  config: Config,
): Finding | undefined {
  if (load * 100 <= config.loadPercent || least.load > load / 2 || busyRoots.length < 2) return undefined
  const [actor = ''] = [...taskFreeRoots, ...busyRoots]
  return {
    kind: 'node-overload',
    subject: node,
    node,
    severity: 'warning',
    summary: `${node} is ${percent(load)} busy while ${least.node} is ${percent(least.load)} busy`,
    value: load,
    series: 'load',
    remedies: [{ action: 'move', ...moveConsent({ actor, to: least.node }, taskFreeRoots.length > 0) }],
  }
}

function capacityFindings(
  { nodes, leader, managed, memberCount, idleForMs, expectedLoad, isProviderFull = false }: ClusterReading,
  config: Config,
): Finding[] {
  const demand = demandOf(nodes, expectedLoad)
  const base = { subject: 'cluster', node: leader, series: 'load' }
  if (demand * 100 > config.loadPercent) {
    const canGrow = managed !== undefined && memberCount < config.nodesMax && !isProviderFull
    const remedies = canGrow ? [{ action: 'add-node' }] : []
    const obstacle = isProviderFull ? ', and the provider has no capacity for another node' : ''
    const summary = `The cluster's current or forecast load is ${percent(demand)}${obstacle}`
    return [{ ...base, kind: 'cluster-overload', severity: 'warning', summary, value: demand, remedies }]
  }
  const node = managed?.at(-1)
  if (node === undefined || nodes.length <= config.nodesMin || idleForMs <= config.idleMs) return []
  const summary = `The cluster's load of ${percent(demand)} fits on fewer nodes`
  const remedies = [{ action: 'remove-node', args: { node } }]
  return [{ ...base, kind: 'cluster-idle', severity: 'info', summary, value: 1, remedies }]
}
