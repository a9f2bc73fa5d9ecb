// Positions in two nodes' logs at which their copies of a shard were equal.
// Invariant: a stream that neither node has logged from its position on is equal on both. Logs only grow, so this stays
// true through any later write or failover. It ends only if a journal loses records.

/** Baselines of one shard: each pair of four copies. The one that was renewed longest ago goes first. */
export const baselinesMax = 6

export interface LogPosition {
  readonly node: string
  readonly position: number
}

export interface Baseline {
  readonly shard: number
  /** One for each of the two nodes. */
  readonly logs: readonly LogPosition[]
}

export class BaselineTable {
  readonly #byShard = new Map<number, readonly Baseline[]>()

  /** By shard, and oldest first. */
  all(): Baseline[] {
    return [...this.#byShard].toSorted(([a], [b]) => a - b).flatMap(([, baselines]) => baselines)
  }

  /** The position in the log of `node`, in its baseline with `other`. */
  positionOf(shard: number, node: string, other: string): number | undefined {
    const found = this.#byShard.get(shard)?.find((one) => involves(one, node) && involves(one, other))
    return found?.logs.find((log) => log.node === node)?.position
  }

  /** The highest position that any baseline of the shard has in the node's log. */
  newestPositionOf(shard: number, node: string): number | undefined {
    const logs = this.#byShard.get(shard)?.flatMap((one) => one.logs.filter((log) => log.node === node)) ?? []
    return logs.length === 0 ? undefined : Math.max(...logs.map(({ position }) => position))
  }

  put(baseline: Baseline): void {
    const { shard, logs } = baseline
    const others = this.#byShard.get(shard)?.filter((one) => logs.some(({ node }) => !involves(one, node)))
    this.#byShard.set(shard, [...(others ?? []), baseline].slice(-baselinesMax))
  }

  deleteShard(shard: number): void {
    this.#byShard.delete(shard)
  }

  deleteNode(node: string): void {
    for (const [shard, baselines] of this.#byShard)
      this.#byShard.set(
        shard,
        baselines.filter((one) => !involves(one, node)),
      )
  }
}

function involves({ logs }: Baseline, node: string): boolean {
  return logs.some((log) => log.node === node)
}
