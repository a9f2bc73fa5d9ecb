// The `bulk` workload: signal latency between two nodes while large messages saturate the link.
import { execFileSync } from 'node:child_process'
import { BenchCluster } from './bench-cluster.ts'
import { bulkSink } from './bulk-sink.ts'
import { inNetns } from './netns.ts'
import { quantile } from '../quantile.ts'
import { pingCall } from '../../node/cluster/peer-calls/peer-rpc-handler.ts'
import type { Sample, Workload } from '../workload.ts'

export const bulk: Workload = { troupe: () => inNetns('bulk') }

/** Message size and concurrency. */
const cargoBytes = 1_048_576
const places = 8
const durationMs = 4_000
const beatMs = 25
/** Below this throughput the link is not saturated and the result is invalid. */
const bytesPerSecondMin = 8e6
const timeoutMs = 60_000

/** Must run in its own network namespace: it limits loopback to 200 Mbit/s. */
export async function measureBulk(): Promise<Sample> {
  for (const words of [
    'ip link set lo mtu 1500 up',
    'tc qdisc add dev lo root tbf rate 200mbit burst 64kb latency 20ms',
  ]) {
    const [program = '', ...rest] = words.split(' ')
    execFileSync(program, rest, { stdio: ['ignore', 'ignore', 'inherit'] })
  }
  const cluster = await BenchCluster.found()
  await cluster.join('b')
  const ref = await cluster.node.spawn(bulkSink, { name: 'hold', place: { node: 'b' } })
  const payload = new Uint8Array(cargoBytes).fill(7)
  const endMs = performance.now() + durationMs
  let taken = 0
  const loads = Array.from({ length: places }, async () => {
    while (performance.now() < endMs) {
      const size = await ref.ask('take', payload, { timeoutMs })
      taken += size
    }
  })
  const startMs = performance.now()
  const beats = await beatsUntil(endMs, () =>
    cluster.cluster.calls.ask(cluster.numberOf('b'), pingCall, null),
  )
  await Promise.all(loads)
  const rate = (taken * 1_000) / (performance.now() - startMs)
  if (rate < bytesPerSecondMin)
    throw new Error(`the link was not saturated: it carried only ${Math.round(rate / 1e6)} MB/s`)
  return { 'bulk/heartbeat-p50': quantile(beats, 0.5) }
}

/** Measures sequential round trips on the signal lane. */
async function beatsUntil(endMs: number, beat: () => Promise<unknown>): Promise<number[]> {
  const tookMs: number[] = []
  for (let sentMs = performance.now(); sentMs < endMs; sentMs = performance.now()) {
    await beat()
    tookMs.push(performance.now() - sentMs)
    await new Promise((resolve) => setTimeout(resolve, beatMs))
  }
  return tookMs
}
