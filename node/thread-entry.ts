// Entry point of a worker thread.
import { readlinkSync } from 'node:fs'
import { basename } from 'node:path'
import { workerData } from 'node:worker_threads'
import type { ThreadStart } from './hosting/threads/thread-start.ts'

// This precedes all loading. Without the id, the stall detector takes waiting for a core for being blocked.
Atomics.store((workerData as ThreadStart).turns, 1, kernelThreadId())

const { bootstrapWorker } = await import('./hosting/worker-bootstrap.ts')
await bootstrapWorker(() => import('./worker-thread.ts'))

/** The kernel's id of the calling thread on Linux; 0 elsewhere. */
function kernelThreadId(): number {
  try {
    return Number(basename(readlinkSync('/proc/thread-self')))
  } catch {
    return 0
  }
}
