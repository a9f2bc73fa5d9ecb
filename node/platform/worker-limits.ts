// Adapts worker threads to the flags, memory limit and CPU load of the process.
import { readFileSync, readlinkSync } from 'node:fs'
import { basename } from 'node:path'
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import type { Worker } from 'node:worker_threads'

const flagMiB = heapFlagMiB()
let startingWorkers = 0

function heapFlagMiB(): number | undefined {
  const flags = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ').replaceAll('_', '-')
  if (flags.includes('--max-old-space-size-percentage'))
    return Math.floor(getHeapStatistics().heap_size_limit / 2 ** 20)
  return Number([...flags.matchAll(/--max-old-space-size=(\d+)/g)].at(-1)?.[1]) || undefined
}

/** Lowers a worker's heap limit to `--max-old-space-size` and to half of the container's memory. */
export function workerHeapMiB(
  requestedMiB: number,
  containerBytes: number = process.constrainedMemory(),
): number {
  return Math.min(requestedMiB, flagMiB ?? Infinity, Math.floor(containerBytes / 2 ** 21) || Infinity)
}

/**
 * Creates a worker whose `resourceLimits` take effect. `--max-old-space-size` would override them, and reaching that limit
 * can abort the process, so the flag is lifted until the worker has created its heap. The heap monitor enforces it instead.
 */
export function withOwnHeapLimit(create: () => Worker): Worker {
  if (flagMiB === undefined) return create()
  if (startingWorkers++ === 0) setFlagsFromString('--max-old-space-size=0')
  const started = Promise.withResolvers<unknown>()
  void started.promise.then(() => {
    if (--startingWorkers === 0) setFlagsFromString(`--max-old-space-size=${flagMiB}`)
  })
  try {
    return create()
      .once('online', () => started.resolve(undefined))
      .once('exit', started.resolve)
  } catch (error) {
    started.resolve(undefined)
    throw error
  }
}

/** The kernel's id of the calling thread on Linux; 0 elsewhere. */
export function kernelThreadId(): number {
  try {
    return Number(basename(readlinkSync('/proc/thread-self')))
  } catch {
    return 0
  }
}

/** Total time that a thread was runnable but waiting for a core; 0 if the system does not report it. */
export function starvedMs(threadId: number): number {
  if (threadId === 0) return 0
  try {
    return Number(readFileSync(`/proc/self/task/${threadId}/schedstat`, 'utf8').split(' ')[1]) / 1e6 || 0
  } catch {
    return 0
  }
}
