// Subprocess entry of the `thread` workload: starts one peer's threads and reports their cost.
import { collect } from '../heap.ts'
import { echo } from './actors.ts'
import { startBareWorker } from './bare-worker.ts'
import { startThreadedNode } from './troupe-node.ts'

export interface ThreadCost {
  readonly readyMs: number
  /** Marginal memory of one more thread. */
  readonly rssBytes: number
}

/** Threads to average over. */
const measuredThreads = 4

const cost = process.argv[2] === 'troupe' ? await troupe() : await limit()
process.send?.(cost, undefined, {}, () => process.exit())

/** Compares two running nodes of different sizes, so that fixed costs and the spare thread cancel out. */
async function troupe(): Promise<ThreadCost> {
  // The first of all loads the modules of the main thread.
  await startedNode(1, 'first')
  const small = await measureGrowth(() => startedNode(1, 'small'))
  const large = await measureGrowth(() => startedNode(1 + measuredThreads, 'large'))
  return { readyMs: small.tookMs, rssBytes: (large.bytes - small.bytes) / measuredThreads }
}

/** Resolves when an actor in each thread has answered. */
async function startedNode(threads: number, name: string): Promise<void> {
  const node = await startThreadedNode(threads)
  const numbers = Array.from({ length: threads }, (_, index) => index + 1)
  await Promise.all(
    numbers.map(async (thread) => {
      const ref = await node.spawn(echo, { name: `${name}-${thread}`, place: { thread } })
      await ref.ask('echo', thread)
    }),
  )
}

async function limit(): Promise<ThreadCost> {
  await startBareWorker()
  const { tookMs } = await measureGrowth(startBareWorker)
  const { bytes } = await measureGrowth(() =>
    Promise.all(Array.from({ length: measuredThreads }, startBareWorker)),
  )
  return { readyMs: tookMs, rssBytes: bytes / measuredThreads }
}

/** Measures the RSS growth and duration of `start`. */
async function measureGrowth(
  start: () => Promise<unknown>,
): Promise<{ readonly bytes: number; readonly tookMs: number }> {
  await collect()
  const beforeBytes = process.memoryUsage.rss()
  const startMs = performance.now()
  await start()
  const tookMs = performance.now() - startMs
  await collect()
  return { bytes: process.memoryUsage.rss() - beforeBytes, tookMs }
}
