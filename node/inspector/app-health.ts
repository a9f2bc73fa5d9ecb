// What the overview says about the apps: which operations fail now, and who causes the load.
import { nodeLoad, sumLoads } from '../commands/admin/statistics/load.ts'
import { queryNodes } from '../commands/admin/statistics/node-query.ts'
import { increaseOf, tallyOfRows } from '../commands/built-in/cluster/releases/canary-policy.ts'
import { builtInDefinitions } from '../server/telemetry/built-in-definitions.ts'
import { familyNames } from '../platform/modules/families.ts'
import type { Load } from '../../runtime/cell/diagnostics/load-meter.ts'
import type { NodeLatencies, OperationStatistics } from '../commands/admin/statistics/statistics.ts'
import type { Node } from '../node.ts'
import { LastReadings } from './last-readings.ts'

const windowMs = 30_000
/** An operation is failing if at least this many, and this share, of its recent calls have ended in errors. */
const [failingCalls, failingShare] = [3, 0.2]
export const busiestRows = 5

export interface FailingOperation {
  readonly operation: string
  readonly share: number
}

export interface AppHealth extends Load {
  readonly failing: readonly FailingOperation[]
  /** Since the nodes started, by their 95th percentile. */
  readonly slowest: readonly { readonly operation: string; readonly p95Ms: number | null }[]
}

interface Sample {
  readonly atMs: number
  readonly rows: readonly OperationStatistics[]
}

export class RecentFailures {
  readonly #previous = new LastReadings<NodeLatencies>()
  #samples: Sample[] = []

  add(readings: readonly NodeLatencies[], atMs: number): void {
    const rows = readings.flatMap((reading) => {
      const before = this.#previous.get(reading.node)
      this.#previous.set(reading.node, reading, atMs)
      const { operations = [], startedAtMs } = reading
      if (before?.startedAtMs === startedAtMs) return increaseOf(before.operations ?? [], operations)
      return atMs - startedAtMs < windowMs ? operations : []
    })
    this.#previous.dropSilent()
    this.#samples = [...this.#samples.filter((sample) => atMs - sample.atMs < windowMs), { atMs, rows }]
  }

  read(): FailingOperation[] {
    const rows = this.#samples
      .flatMap((sample) => sample.rows)
      .filter(({ subject }) => !subject.startsWith('inspector ') && subject !== '(other)')
    return [...Map.groupBy(rows, ({ subject, name }) => `${subject} ${name}`)].flatMap(
      ([operation, same]) => {
        const { good, failed } = tallyOfRows(same, true)
        const share = failed / (good + failed)
        return failed >= failingCalls && share >= failingShare ? { operation, share } : []
      },
    )
  }
}

export async function busiest(node: Node): Promise<Load> {
  const answers = await queryNodes(node, nodeLoad, null)
  const { callers, actors } = sumLoads(answers.flatMap(({ data }) => data ?? []))
  const builtIn = new Set([
    ...(await builtInDefinitions(node)),
    ...familyNames().filter((name) => node.apps.has(name) && !node.entityManager.register.has(name)),
  ])
  return {
    callers: callers.slice(0, busiestRows),
    actors: actors.filter(([path]) => !builtIn.has(path.split('/', 1).join(''))).slice(0, busiestRows),
  }
}
