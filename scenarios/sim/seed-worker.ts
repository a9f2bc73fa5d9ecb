// Entry point of a worker thread that runs seeds sequentially.
import { workerData } from 'node:worker_threads'
import { runSeed } from './seed-run.ts'
import type { MessagePort } from 'node:worker_threads'
import type { SeedOptions } from './seed-run.ts'

const { options, port } = workerData as { options: SeedOptions; port: MessagePort }

port.on('message', (seed: number) => void play(seed))

async function play(seed: number): Promise<void> {
  const found = await runSeed(seed, options)
  port.postMessage(found, [])
}
