// Probe for one thread's actor count and heap usage.
import { memoryUsage } from 'node:process'
import type { Probe } from '../../framework/dispatch/probe.ts'

export interface ThreadStats {
  readonly actors: number
  /** Heap in use, including garbage. */
  readonly heapMiB: number
}

export const threadStatsProbe: Probe<null, ThreadStats> = {
  name: 'vitals',
  run: ({ runtime }) => ({
    actors: runtime.host.totals.actors,
    // `heapUsed` is per thread.
    heapMiB: Math.round((memoryUsage().heapUsed / 2 ** 20) * 10) / 10,
  }),
}
