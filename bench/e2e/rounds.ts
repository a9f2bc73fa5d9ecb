// Measures several running systems in turns, so that a slow minute of the machine affects them all.
import { setTimeout as sleep } from 'node:timers/promises'
import { median, quantile } from '../quantile.ts'
import { closedLoop } from './load.ts'
import type { Report } from '../standalone.ts'
import type { Operation } from './load.ts'
import type { Servers } from './servers.ts'
import type { System } from './systems.ts'

const { ROUNDS = '5', SECONDS_EACH = '2', ROWS } = process.env
const units = { rate: 'per s', cpu: 'µs', 'main thread': 'µs', p99: 'ms', memory: 'MiB' } as const

type Sample = Record<keyof typeof units, number>

export interface Contender {
  readonly peer: string
  readonly servers: Servers
  readonly system: System
  readonly operation: Operation
}

/** Reports medians with their range, and each system's rate and CPU as multiples of the last one's in the same round. */
export async function compareInRounds(
  row: string,
  connections: number,
  contenders: readonly Contender[],
  report: Report,
): Promise<void> {
  if (ROWS?.split(',').includes(row) === false) return
  const samples = new Map(contenders.map((one) => [one, [] as Sample[]]))
  for (const one of contenders) await sample(one, connections)
  for (let round = 0; round < Number(ROUNDS); round++)
    for (const one of round % 2 === 0 ? contenders : contenders.toReversed())
      samples.get(one)?.push(await sample(one, connections))
  const baseline = [...samples.values()].at(-1)
  for (const [{ peer }, own] of samples) {
    const summarize = (name: string, unit: string, values: number[]): void =>
      report({
        peer,
        metric: `${row}, ${name}`,
        unit,
        value: median(values),
        runs: values.length,
        range: [Math.min(...values), Math.max(...values)],
      })
    for (const [name, unit] of Object.entries(units))
      summarize(
        name,
        unit,
        own.map((one) => one[name as keyof Sample]),
      )
    if (own === baseline) continue
    const ratios = (name: keyof Sample): number[] =>
      own.map((one, round) => one[name] / (baseline?.[round]?.[name] ?? NaN))
    summarize('ratio', `× ${contenders.at(-1)?.peer}`, ratios('rate'))
    summarize('cpu ratio', `× ${contenders.at(-1)?.peer}`, ratios('cpu'))
  }
}

async function sample({ servers, system, operation }: Contender, connections: number): Promise<Sample> {
  const latenciesMs: number[] = []
  const timed: Operation = async (connection) => {
    const sentMs = performance.now()
    await operation(connection)
    latenciesMs.push(performance.now() - sentMs)
  }
  const [{ cpuMs, mainThreadsMs }, startMs] = [servers, performance.now()]
  const count = await closedLoop(system, connections, timed, { ms: 1_000 * Number(SECONDS_EACH) })
  const [rate, memory] = [(1_000 * count) / (performance.now() - startMs), servers.memoryMiB]
  // Work that a system defers counts for it, and should not slow the next one.
  for (let before = -Infinity, waits = 0; servers.cpuMs - before > 20 && waits < 25; waits++) {
    before = servers.cpuMs
    await sleep(200)
  }
  return {
    rate,
    cpu: (1_000 * (servers.cpuMs - cpuMs)) / count,
    'main thread': (1_000 * (servers.mainThreadsMs - mainThreadsMs)) / count,
    p99: quantile(latenciesMs, 0.99),
    memory,
  }
}
