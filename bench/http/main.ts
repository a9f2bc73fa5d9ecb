// An authenticated HTTP ask against a bare Fastify route with the same request and response, at 256 connections.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { createRequire } from 'node:module'
import { SystemClock } from '../../node/platform/system/system-clock.ts'
import { HandlerLatencies } from '../../runtime/cell/diagnostics/handler-latency.ts'
import type { Workloads } from '../standalone.ts'

interface LoadResult {
  readonly duration: number
  readonly errors: number
  readonly non2xx: number
  readonly '2xx': number
  readonly latency: { readonly p99: number }
}

interface Sample {
  readonly rate: number
  readonly p99Ms: number
  readonly cpuMicros: number
  readonly errors: number
}

const autocannon = createRequire(import.meta.url)('autocannon') as (options: object) => Promise<LoadResult>
const peers = { fastify: [], troupe: ['1'], 'troupe, no worker': ['0'] }
const runs = 3

export const workloads: Workloads = {
  async ask(report) {
    using cleanup = new DisposableStack()
    const servers = []
    for (const [peer, args] of Object.entries(peers))
      servers.push({ peer, measure: await startServer(args, cleanup), samples: [] as Sample[] })
    for (const { measure } of servers) await measure()
    // Interleaved, so that a change in the machine's load affects every server.
    for (let run = 0; run < runs; run++)
      for (const { measure, samples } of servers) samples.push(await measure())
    const baseline = median(servers[0]?.samples ?? [], 'rate')
    for (const { peer, samples } of servers) {
      const errors = samples.reduce((sum, sample) => sum + sample.errors, 0)
      report({ peer, runs, metric: 'rate', value: median(samples, 'rate'), unit: 'requests/s' })
      report({ peer, runs, metric: 'share', value: (100 * median(samples, 'rate')) / baseline, unit: '%' })
      report({ peer, runs, metric: 'p99', value: median(samples, 'p99Ms'), unit: 'ms' })
      report({ peer, runs, metric: 'cpu', value: median(samples, 'cpuMicros'), unit: 'µs/request' })
      report({ peer, runs, metric: 'errors', value: errors, unit: 'requests' })
    }
  },

  /** The cost of the latency histograms. On one thread it all falls on the thread that limits the throughput. */
  async histograms(report) {
    using cleanup = new DisposableStack()
    const servers = [await startServer(['0'], cleanup), await startServer(['0', 'untimed'], cleanup)]
    const pairs = Number(process.env['BENCH_PAIRS'] ?? 15)
    const costs: number[] = []
    for (const measure of servers) await measure()
    for (let pair = 0; pair < pairs; pair++) {
      const rates = [0, 0]
      for (const index of pair % 2 === 0 ? [0, 1] : [1, 0])
        rates[index] = (await servers[index]?.())?.rate ?? 0
      const [timed = 0, untimed = 0] = rates
      costs.push(100 * (1 - timed / untimed))
    }
    costs.sort((a, b) => a - b)
    for (const [metric, share] of [
      ['cost', 0.5],
      ['cost, lower quartile', 0.25],
      ['cost, upper quartile', 0.75],
    ] as const)
      report({ peer: 'troupe', runs: pairs, metric, value: costs[Math.floor(share * pairs)] ?? 0, unit: '%' })
    // The difference is smaller than the noise of most machines, so the timing is also measured alone.
    const latencies = new HandlerLatencies(new SystemClock())
    const actor = { definition: { name: 'echo' } }
    const startMs = performance.now()
    for (let count = 0; count < 1_000_000; count++) {
      latencies.begin(actor)
      latencies.end(actor, 'returned')
    }
    const micros = (performance.now() - startMs) / 1_000
    const { rate = 0 } = (await servers[1]?.()) ?? {}
    report({ peer: 'troupe', metric: 'timing alone', value: micros, unit: 'µs/message' })
    report({ peer: 'troupe', metric: 'timing per request', value: (micros * rate) / 10_000, unit: '%' })
  },
}

/** Returns a function that sends a fixed number of requests, so that a slow machine warms up as fully as a fast one. */
async function startServer(
  args: readonly string[],
  cleanup: DisposableStack,
): Promise<() => Promise<Sample>> {
  const child = cleanup.adopt(fork(new URL('server.ts', import.meta.url), args), (one) => one.disconnect())
  const [{ url, token }] = (await once(child, 'message')) as [{ url: string; token: string }]
  const cpuMicros = async (): Promise<number> => {
    child.send('cpu')
    const [{ user, system }] = (await once(child, 'message')) as [NodeJS.CpuUsage]
    return user + system
  }
  return async () => {
    const before = await cpuMicros()
    const result = await autocannon({
      url: `${url}/api/v1/actors/ask`,
      method: 'POST',
      headers: { 'content-type': 'application/json', authorization: `Bearer ${token}` },
      body: JSON.stringify({ path: 'echo', message: 'echo', payload: { amount: 5, note: 'thanks' } }),
      connections: 256,
      amount: 25_600,
      sampleInt: 20,
      timeout: 60,
    })
    return {
      rate: result['2xx'] / result.duration,
      p99Ms: result.latency.p99,
      cpuMicros: ((await cpuMicros()) - before) / result['2xx'],
      errors: result.errors + result.non2xx,
    }
  }
}

function median(samples: readonly Sample[], key: keyof Sample): number {
  return samples.map((sample) => sample[key]).toSorted((a, b) => a - b)[samples.length >> 1] ?? 0
}
