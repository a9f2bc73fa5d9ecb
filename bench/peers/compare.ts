// Runs a comparison, alternating between the peers so that other load affects them equally.
import { median } from '../quantile.ts'
import { hasErlang } from './setups.ts'
import type { Report } from '../standalone.ts'
import type { Comparison } from './comparisons.ts'
import type { Job } from './job.ts'
import type { Processes } from './setups.ts'

/** V8 optimizes a function after some thousands of calls, so slow jobs need more repetitions to reach a steady state. */
const warmUp = { repetitionsMin: 2, repetitionsMax: 16, operations: 30_000 }
const runs = 5

interface Sample {
  /** Operations per second, or bytes per actor. */
  readonly value: number
  /** Operations per second of CPU time, over all threads and processes. */
  readonly perCpuSecond: number
}

export async function compare({ setups, jobs }: Comparison, report: Report): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const started = new Map<string, Processes>()
  for (const [peer, setup] of Object.entries(setups)) {
    if (peer !== 'erlang' || hasErlang) started.set(peer, await setup(stack))
    else console.error('Skipping Erlang: "erlc" is not on PATH. The suite was written for OTP 29.')
  }
  for (const [metric, job] of Object.entries(jobs)) {
    // The other peers have no send with backpressure.
    const peers = [...started]
      .filter(([peer]) => job.kind !== 'offer' || peer === 'troupe')
      .map(([peer, processes]) => ({ peer, processes, samples: [] as Sample[] }))
    for (const { processes } of peers) await warm(processes, job)
    for (let round = 0; round < runs; round++) {
      for (const { processes, samples } of round % 2 === 0 ? peers : peers.toReversed())
        samples.push(await measure(processes, job))
    }
    const column = (key: keyof Sample): Column[] =>
      peers.map(({ peer, samples }) => ({ peer, values: samples.map((sample) => sample[key]) }))
    const isHeap = job.kind.endsWith('-heap')
    reportMedians(column('value'), metric, isHeap ? 'B' : '/s', report)
    if (!isHeap) reportMedians(column('perCpuSecond'), `${metric}-cpu`, '/CPU s', report)
  }
}

async function warm([first]: Processes, job: Job): Promise<void> {
  let operations = 0
  for (let done = 0; done < warmUp.repetitionsMax; done++) {
    if (done >= warmUp.repetitionsMin && operations >= warmUp.operations) return
    const [amount] = await first.run(job)
    operations += amount
  }
}

async function measure(processes: Processes, job: Job): Promise<Sample> {
  const cpuSeconds = (): number => processes.reduce((sum, one) => sum + one.cpuSeconds, 0)
  const before = cpuSeconds()
  const [amount, per] = await processes[0].run(job)
  return { value: amount / per, perCpuSecond: amount / (cpuSeconds() - before) }
}

interface Column {
  readonly peer: string
  readonly values: readonly number[]
}

/** Reports each peer's median and range, and those of Troupe's ratio to each other peer in the same round. */
function reportMedians(columns: readonly Column[], metric: string, unit: string, report: Report): void {
  const summary = (values: readonly number[]) =>
    ({ metric, value: median(values), runs, range: [Math.min(...values), Math.max(...values)] }) as const
  for (const { peer, values } of columns) report({ peer, unit, ...summary(values) })
  const [own, ...others] = columns
  for (const { peer, values } of others) {
    const ratios = values.map((value, round) => (own?.values[round] ?? Number.NaN) / value)
    report({ peer: `troupe/${peer}`, unit: 'ratio', ...summary(ratios) })
  }
}
