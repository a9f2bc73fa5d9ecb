// Reads this process's event-loop utilization and memory use.
import { performance } from 'node:perf_hooks'
import { totalmem } from 'node:os'
import type { NodeUsage } from '../../../runtime/contracts/usage.ts'

/** The container's limit or the machine's memory. Without a container, the reported limit is 0 or exceeds that memory. */
export function memoryLimitBytes(): number {
  return Math.min(process.constrainedMemory() || Infinity, totalmem())
}

/** Cheap: only reads existing counters. */
export function systemUsage(): NodeUsage {
  const { idle, active } = performance.eventLoopUtilization()
  return { idleMs: idle, activeMs: active, memoryShare: memoryShare() }
}

/** Before 1.52, libuv counts the file cache of macOS as used memory. Only this process's share is known then. */
const countsCacheAsUsed =
  process.platform === 'darwin' && process.versions.uv.localeCompare('1.52', 'en', { numeric: true }) < 0

function memoryShare(): number {
  return countsCacheAsUsed
    ? process.memoryUsage.rss() / memoryLimitBytes()
    : 1 - process.availableMemory() / memoryLimitBytes()
}
