// Sums the operations of a node's threads, and attributes those that no receiver answered to a definition and node.
import { addHistogram } from '../../../../runtime/cell/diagnostics/handler-latency.ts'
import { addFault, emptyCounts, otherName } from '../../../../runtime/cell/diagnostics/operations.ts'
import { isErrorCode } from '../../../../runtime/cell/diagnostics/regression.ts'
import { findActor } from './list-actors.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { OperationCounts, OperationMeter } from '../../../../runtime/cell/diagnostics/operations.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { OperationStatistics } from './statistics.ts'

/** Children and unnamed roots whose definition a node looks up at once. Others count under their root. */
const actorLookupsMax = 8
const departedSeriesKept = 500

type Sums = Map<string, OperationCounts & { readonly node: string }>

interface Place {
  readonly definition: string
  readonly node: string
}

export class OperationTotals {
  readonly #node: CommandNode
  /** The last reading of each thread that is not retired. */
  readonly #threads = new Map<number, { readonly sequence: number; readonly placed: OperationCounts[] }>()
  readonly #attributed: Sums = new Map()
  #lookups = 0

  constructor(node: CommandNode) {
    this.#node = node
  }

  /** @param sequence orders readings, because concurrent queries may finish in any order */
  add(thread: number, sequence: number, { placed, unplaced }: ReturnType<OperationMeter['read']>): void {
    if (sequence > (this.#threads.get(thread)?.sequence ?? 0)) this.#threads.set(thread, { sequence, placed })
    for (const counts of unplaced) void this.#attribute(counts)
  }

  /** Keeps the counts of a thread that has ended, so that no sum falls. */
  retire(thread: number): void {
    for (const counts of this.#threads.get(thread)?.placed ?? [])
      addTo(this.#attributed, this.#node.name, counts)
    this.#threads.delete(thread)
  }

  /** Drops the series of nodes that have left, once there are many. Pods get new names with each release. */
  #dropDeparted(): void {
    const { cluster, name } = this.#node
    const departed = [...this.#attributed].filter(
      ([, { node }]) => node !== name && cluster?.facts.memberByName(node) === undefined,
    )
    for (const [key] of departed.slice(0, -departedSeriesKept)) this.#attributed.delete(key)
  }

  read(): OperationStatistics[] {
    this.#dropDeparted()
    const sums: Sums = new Map()
    for (const { placed } of this.#threads.values())
      for (const counts of placed) addTo(sums, this.#node.name, counts)
    for (const counts of this.#attributed.values()) addTo(sums, counts.node, counts)
    // A wait for the end of a run is repeated whenever it expires; the run itself is the operation.
    const counted = sums
      .values()
      .filter(({ subject, name }) => name !== 'ended' || this.#definition(subject)?.spec.retriesAsks !== true)
    return Array.from(counted, (sum) => ({
      ...sum,
      faults: sum.faults.map((fault) => ({ ...fault, isError: isErrorCode(fault.code) })),
    }))
  }

  /** A lookup can wait for a blocked thread, so its result goes into a later reading. */
  async #attribute(counts: OperationCounts): Promise<void> {
    const path = counts.subject
    const root = this.#rootOf(path)
    let place: Place | undefined = root
    const exists = !counts.faults.some(({ code }) => code === 'actor-unknown')
    if (root?.top !== path && exists && this.#lookups < actorLookupsMax) {
      this.#lookups++
      place = (await findActor(this.#node, path).catch(() => undefined)) ?? root
      this.#lookups--
    }
    const { definition: subject = otherName, node = this.#node.name } = place ?? {}
    const name = this.#definition(subject)?.understands(counts.name) === true ? counts.name : otherName
    addTo(this.#attributed, node, { ...counts, subject, name })
  }

  #definition(name: string): ActorDefinition | undefined {
    const { entityManager, definitions } = this.#node
    return (
      entityManager.register.get(name) ??
      definitions.list().find(({ definition }) => definition.name === name)
    )?.definition
  }

  #rootOf(path: string): (Place & { readonly top: string }) | undefined {
    const { cluster, coordinator, entityManager, name: node } = this.#node
    const segments = path.split('/')
    const [type = ''] = segments
    if (segments.length > 1 && entityManager.register.has(type)) {
      const top = segments.slice(0, 2).join('/')
      return {
        top,
        definition: type,
        node: cluster?.facts.member(cluster.facts.shardOf(top)?.owner ?? 0)?.name ?? node,
      }
    }
    for (; segments.length > 0; segments.pop()) {
      const entry = coordinator?.directory.homes.get(segments.join('/'))
      if (entry !== undefined) return { top: entry.top, definition: entry.order.definition, node }
    }
    return cluster?.facts.under(path)
  }
}

function addTo(
  sums: Sums,
  node: string,
  { subject, name, asked, succeeded, faults, latency }: OperationCounts,
): void {
  const key = `${node} ${subject} ${name}`
  const sum = sums.get(key) ?? { ...emptyCounts(subject, name), node }
  sums.set(key, sum)
  sum.asked += asked
  sum.succeeded += succeeded
  addHistogram(sum.latency, latency)
  for (const fault of faults) addFault(sum, fault)
}
