// Reads this process's event-loop utilization and memory use.
import { performance } from 'node:perf_hooks'
import { totalmem } from 'node:os'
import type { NodeUsage } from '../../runtime/contracts/usage.ts'

/** Cheap: only reads existing counters. */
export function systemUsage(): NodeUsage {
  const { idle, active } = performance.eventLoopUtilization()
  // Use the container limit if there is one. Otherwise the reported limit is 0 or exceeds physical memory.
  const bytesMax = Math.min(process.constrainedMemory() || Infinity, totalmem())
  return { idleMs: idle, activeMs: active, memoryShare: 1 - process.availableMemory() / bytesMax }
}
