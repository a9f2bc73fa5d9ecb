// Reads this process's event-loop utilization and memory use.
import { performance } from 'node:perf_hooks'
import { readFileSync } from 'node:fs'
import { freemem, totalmem } from 'node:os'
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
  const limitBytes = memoryLimitBytes()
  if (countsCacheAsUsed) return process.memoryUsage.rss() / limitBytes
  // A limit above the machine's memory does not bind, but libuv would still report what is left of it.
  if (limitBytes === totalmem()) return 1 - freemem() / limitBytes
  const usedBytes = limitBytes - process.availableMemory() - containerCacheBytes()
  return Math.max(0, usedBytes / limitBytes)
}

/** A Linux container's usage includes its file cache, which the kernel gives back on demand. */
function containerCacheBytes(): number {
  const groups = textOf('/proc/self/cgroup')
  const [, legacy] = /^\d+:memory:(.*)$/m.exec(groups) ?? []
  const [, unified = ''] = /^0::(.*)$/m.exec(groups) ?? []
  // Without a namespace of its own, a container sees its group under the host's name, but mounted at the top.
  const folders = legacy === undefined ? [unified] : [`/memory${legacy}`, '/memory']
  const stat = folders
    .map((folder) => textOf(`/sys/fs/cgroup${folder}/memory.stat`))
    .find((text) => text !== '')
  return reclaimableBytes(stat ?? '')
}

/** From the text of a `memory.stat`. These lists exclude shared memory and tmpfs, which cannot be dropped. */
export function reclaimableBytes(stat: string): number {
  const bytesOf = (name: string): number =>
    Number(
      (new RegExp(`^total_${name} (\\d+)`, 'm').exec(stat) ??
        new RegExp(`^${name} (\\d+)`, 'm').exec(stat))?.[1] ?? 0,
    )
  return bytesOf('inactive_file') + bytesOf('active_file')
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}
