// Adapts worker threads to the flags, memory limit and CPU load of the process.
import { readFileSync } from 'node:fs'
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { nodesOnMachine } from '../system/machine-share.ts'
import { memoryLimitBytes } from '../system/system-usage.ts'
import type { Worker } from 'node:worker_threads'

const flags = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ').replaceAll('_', '-')
const flagMiB = heapFlagMiB()
let startingWorkers = 0

function heapFlagMiB(): number | undefined {
  if (flags.includes('--max-old-space-size-percentage'))
    return Math.floor(getHeapStatistics().heap_size_limit / 2 ** 20)
  return Number([...flags.matchAll(/--max-old-space-size=(\d+)/g)].at(-1)?.[1]) || undefined
}

/** V8 otherwise lets a heap grow to four times its live data. It affects the whole process, so only `serve` calls it. */
export function limitHeapGrowth(): void {
  if (!flags.includes('--heap-growing-percent')) setFlagsFromString('--heap-growing-percent=50')
}

/** Lowers a worker's heap limit to `--max-old-space-size`. */
export function workerHeapMiB(requestedMiB: number): number {
  return Math.min(requestedMiB, flagMiB ?? Infinity)
}

/** Three quarters of V8's limit, since a fragmented heap aborts the process early, plus the buffers, which V8 does not limit. */
export function mainHeapMiB(): number {
  const statistics = getHeapStatistics()
  return 0.75 * (flagMiB ?? statistics.heap_size_limit / 2 ** 20) + statistics.external_memory / 2 ** 20
}

/** What all heaps may hold together. The rest is for code, native caches and the collector's free space. */
export function heapBudgetMiB(limitMiB: number = memoryLimitBytes() / nodesOnMachine() / 2 ** 20): number {
  return Math.floor(Math.max(limitMiB / 2, 0.75 * limitMiB - 256))
}

/** What clients can make the main thread hold: a third of its heap, or of the budget of all heaps if that is less. */
export function clientMemoryBytes(): number {
  const heapMiB = flagMiB ?? getHeapStatistics().heap_size_limit / 2 ** 20
  return Math.floor((Math.min(heapMiB, heapBudgetMiB()) * 2 ** 20) / 3)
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

/** Total time that a thread was runnable but waiting for a core; 0 if the system does not report it. */
export function starvedMs(threadId: number): number {
  if (threadId === 0) return 0
  try {
    return Number(readFileSync(`/proc/self/task/${threadId}/schedstat`, 'utf8').split(' ')[1]) / 1e6 || 0
  } catch {
    return 0
  }
}
