// Reads this process's event-loop utilization and memory use.
import { performance } from 'node:perf_hooks'
import { freemem, totalmem } from 'node:os'
import { limitedGroups } from './memory-groups.ts'
import type { NodeUsage } from '../../../runtime/contracts/usage.ts'
import type { MemoryGroup } from './memory-groups.ts'

/** A container's limits can change while it runs. */
const limitsKeptMs = 10_000
let known: { readonly groups: readonly MemoryGroup[]; readonly atMs: number } | undefined

function groups(): readonly MemoryGroup[] {
  if (known === undefined || performance.now() - known.atMs > limitsKeptMs)
    known = { groups: process.platform === 'linux' ? limitedGroups(totalmem()) : [], atMs: performance.now() }
  return known.groups
}

/** The lowest limit of the process and of its control groups, or else the machine's memory. */
export function memoryLimitBytes(): number {
  const limits = groups().map(({ limitBytes }) => limitBytes)
  return Math.min(process.constrainedMemory() || Infinity, totalmem(), ...limits)
}

/** Cheap: only reads existing counters. */
export function systemUsage(): NodeUsage {
  const { idle, active } = performance.eventLoopUtilization()
  return { idleMs: idle, activeMs: active, memoryShare: memoryShare() }
}

/** Before 1.52, libuv counts the file cache of macOS as used memory. Only this process's share is known then. */
const countsCacheAsUsed =
  process.platform === 'darwin' && process.versions.uv.localeCompare('1.52', 'en', { numeric: true }) < 0

/** Of the limit that is closest to being reached. */
function memoryShare(): number {
  if (countsCacheAsUsed) return process.memoryUsage.rss() / memoryLimitBytes()
  const shares = groups().map((group) => group.usedBytes() / group.limitBytes)
  return shares.length === 0 ? 1 - freemem() / totalmem() : Math.max(...shares)
}
