// Reads the operations of all nodes during an upgrade, and sorts them by the version that received them.
import { nodeLatencies } from '../../../admin/statistics/latencies.ts'
import { queryNodes } from '../../../admin/statistics/node-query.ts'
import { increaseOf } from './canary-policy.ts'
import { isTrusted } from '../../../../../runtime/cluster/state/member.ts'
import type { OperationStatistics } from '../../../admin/statistics/statistics.ts'
import type { CommandNode } from '../../../framework/context.ts'
import type { Comparison } from './canary-policy.ts'

/** Readings in a row that a canary may miss. */
const missedReadings = 3

interface Readings {
  readonly startedAtMs: number
  readonly first: readonly OperationStatistics[]
  readonly last: readonly OperationStatistics[]
  readonly round: number
}

export class CanaryOperations {
  readonly #node: CommandNode
  readonly #canaries: ReadonlySet<string>
  readonly #old: ReadonlySet<string>
  readonly #byNode = new Map<string, Readings>()
  #round = 0

  constructor(node: CommandNode, canaries: readonly string[], old: readonly string[]) {
    this.#node = node
    this.#canaries = new Set(canaries)
    this.#old = new Set(old)
  }

  /** The canaries that have stopped responding. */
  get silent(): string[] {
    return [...this.#canaries].filter(
      (name) => this.#round - (this.#byNode.get(name)?.round ?? 0) >= missedReadings,
    )
  }

  /** The first call sets the starting point. */
  async read(): Promise<Comparison> {
    const round = ++this.#round
    for (const { node, data } of await queryNodes(this.#node, nodeLatencies, null)) {
      const member = this.#node.cluster?.facts.memberByName(node)
      // An untrusted node must not decide about a release on others.
      const isHeard =
        this.#canaries.has(node) || this.#old.has(node) || (member !== undefined && isTrusted(member))
      if (data === undefined || !isHeard) continue
      const { startedAtMs, operations: last = [] } = data
      const known = this.#byNode.get(node)
      this.#byNode.set(node, {
        startedAtMs,
        first: known?.startedAtMs === startedAtMs ? known.first : last,
        last,
        round,
      })
    }
    const readings = [...this.#byNode.values()]
    const recent = readings.flatMap(({ first, last }) => increaseOf(first, last))
    return {
      history: readings.flatMap(({ last }) => last).filter(({ node }) => this.#old.has(node)),
      old: recent.filter(({ node }) => this.#old.has(node)),
      canary: recent.filter(({ node }) => this.#canaries.has(node)),
    }
  }
}
