// Reads the memory limits of this process's control group on Linux, and those of the groups above it.
import { readFileSync } from 'node:fs'
import { posix } from 'node:path'

export interface MemoryGroup {
  readonly limitBytes: number
  /** Without the file cache, which the kernel gives back on demand. */
  usedBytes(): number
}

type ReadFile = (path: string) => string

const versions = {
  legacy: {
    mount: '/sys/fs/cgroup/memory',
    limits: ['limit_in_bytes', 'soft_limit_in_bytes'],
    usage: 'usage_in_bytes',
  },
  unified: { mount: '/sys/fs/cgroup', limits: ['max', 'high'], usage: 'current' },
}

/**
 * Every visible group whose limit is below `machineBytes`. Each of them binds, as for a container in an ECS task or
 * a service in a systemd slice.
 */
export function limitedGroups(machineBytes: number, read: ReadFile = textOf): MemoryGroup[] {
  const groups = read('/proc/self/cgroup')
  const [, legacy] = /^\d+:memory:(.*)$/m.exec(groups) ?? []
  const [, unified = '/'] = /^0::(.*)$/m.exec(groups) ?? []
  const { mount, limits, usage } = legacy === undefined ? versions.unified : versions.legacy
  // Without a namespace of its own, a container sees its group under the host's name, but mounted at the top.
  const names = (legacy ?? unified).split('/').filter(Boolean)
  const folders = [mount, ...names.map((_, index) => posix.join(mount, ...names.slice(0, index + 1)))]
  return folders.flatMap((folder) => {
    const file = (name: string): string => read(`${folder}/memory.${name}`)
    const given = limits.map((name) => Number.parseInt(file(name)))
    // Version 1 also reports the limit of a group that is above the visible ones.
    if (legacy !== undefined && folder === mount)
      given.push(statOf(file('stat'), 'hierarchical_memory_limit') ?? 0)
    const limitBytes = Math.min(...given.filter((bytes) => bytes > 0))
    const usedBytes = (): number => Math.max(0, Number(file(usage)) - reclaimableBytes(file('stat')))
    return limitBytes < machineBytes ? [{ limitBytes, usedBytes }] : []
  })
}

/** From the text of a `memory.stat`. These lists exclude shared memory and tmpfs, which cannot be dropped. */
export function reclaimableBytes(stat: string): number {
  const bytesOf = (name: string): number => statOf(stat, `total_${name}`) ?? statOf(stat, name) ?? 0
  return bytesOf('inactive_file') + bytesOf('active_file')
}

function statOf(stat: string, name: string): number | undefined {
  const [, value] = new RegExp(`^${name} (\\d+)`, 'm').exec(stat) ?? []
  return value === undefined ? undefined : Number(value)
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}
