// Reports a node's gateway for the CLI, the inspector and Prometheus.
import type { ResponseCache } from './cache/response-cache.ts'
import type { Price } from './config.ts'
import type { Gateway } from './gateway.ts'
import type { Target } from './providers/routing.ts'
import type { Statistics } from './statistics.ts'

export interface GatewayStatus {
  readonly totals: Statistics['totals']
  /** Why this node does not use the latest providers and models. */
  readonly settingsError?: string
  readonly p50Ms: number
  readonly p95Ms: number
  readonly cache: ResponseCache['status']
  readonly targets: (Target['health'] & {
    alias: string
    provider: string
    model: string
    circuit: string
    price?: Price
  })[]
}

export function gatewayStatus({ routes, statistics, cache, table }: Gateway): GatewayStatus {
  const targets: GatewayStatus['targets'] = []
  for (const [alias, route] of routes) {
    for (const { provider, model, breaker, health, price } of route.targets)
      targets.push({
        alias,
        provider: provider.name,
        model,
        circuit: breaker.state,
        ...health,
        ...(price && { price }),
      })
  }
  return {
    totals: { ...statistics.totals },
    ...(table.error !== undefined && { settingsError: table.error }),
    p50Ms: statistics.latencyMs(0.5),
    p95Ms: statistics.latencyMs(0.95),
    cache: cache.status,
    targets,
  }
}

export function renderStatus({ totals, p50Ms, p95Ms, cache, targets, settingsError }: GatewayStatus): string {
  if (targets.length === 0)
    return (
      settingsError ??
      'No models are configured. Use "gateway provider set"; see docs/apps/agents/gateway.md.'
    )
  return [
    `${totals.requests} requests, ${totals.failures} failed, ${totals.exactHits + totals.semanticHits} cached, $${totals.spentUsd.toFixed(4)} spent`,
    ...(settingsError ? [`This node keeps its previous routes. ${settingsError}`] : []),
    `Latency: median ${Math.round(p50Ms)} ms, p95 ${Math.round(p95Ms)} ms`,
    ...(cache.embeddingFailures > 0
      ? [`${cache.embeddingFailures} semantic lookups failed. Check gateway.cache.embedder.`]
      : []),
    ...targets.map((target) =>
      `${target.alias} → ${target.provider}/${target.model}: circuit ${target.circuit}, ${target.failures} of ${target.requests} failed ${target.lastError}`.trim(),
    ),
  ].join('\n')
}
