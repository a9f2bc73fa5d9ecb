// Entry point of a worker thread that runs seeds sequentially.
import { parentPort, workerData } from 'node:worker_threads'
import { runSeed } from './seed-run.ts'
import type { SeedOptions } from './seed-run.ts'

parentPort?.on('message', (seed: number) => void play(seed))

async function play(seed: number): Promise<void> {
  const found = await runSeed(seed, workerData as SeedOptions)
  // Worker ports have no target origin.
  // oxlint-disable-next-line unicorn/require-post-message-target-origin
  parentPort?.postMessage(found)
}
