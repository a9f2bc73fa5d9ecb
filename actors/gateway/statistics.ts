// A node's request counters and recent requests. Prompts and responses are never recorded.

const recentCount = 200

export interface RequestRecord {
  readonly atMs: number
  readonly key: string
  readonly model: string
  provider: string
  cache: 'miss' | 'exact' | 'semantic'
  /** `ok`, `cancelled` or a fault code. */
  outcome: string
  latencyMs: number
  tokens: number
  costUsd: number
  /** Set if a provider reported no usage, as for a cancelled stream, or served an option that has no price. */
  isEstimate?: true
}

export class Statistics {
  readonly totals = {
    requests: 0,
    failures: 0,
    exactHits: 0,
    semanticHits: 0,
    tokens: 0,
    spentUsd: 0,
    savedUsd: 0,
  }
  readonly recent: RequestRecord[] = []

  add(record: RequestRecord): void {
    this.totals.requests++
    this.totals.tokens += record.tokens
    this.totals.spentUsd += record.costUsd
    if (record.outcome !== 'ok' && record.outcome !== 'cancelled') this.totals.failures++
    if (record.cache !== 'miss') this.totals[`${record.cache}Hits`]++
    if (this.recent.push(record) > recentCount) this.recent.shift()
  }

  /** Over the recent successful requests. */
  latencyMs(quantile: number): number {
    const values = this.recent.filter(({ outcome }) => outcome === 'ok').map(({ latencyMs }) => latencyMs)
    return values.toSorted((a, b) => a - b)[Math.floor(values.length * quantile)] ?? 0
  }
}
