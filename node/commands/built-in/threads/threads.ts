// threads: lists the threads of the node.
import { gather } from '../../framework/dispatch/gather.ts'
import { threadStatsProbe } from '../../admin/probes/thread-stats.ts'
import { acrossNodes } from '../../framework/parameters.ts'
import { locatedAt } from '../../framework/dispatch/location.ts'
import { defineCommand } from '../../framework/define.ts'
import { blockerOf } from '../../framework/dispatch/blocked-thread.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { ThreadCoordinator } from '../../../hosting/thread-coordinator.ts'
import type { PoolWorker } from '../../../hosting/threads/worker-pool.ts'
import type { ThreadStatus } from '../../../hosting/thread-placement/place.ts'
import type { Located } from '../../framework/dispatch/location.ts'
import type { ThreadStats } from '../../admin/probes/thread-stats.ts'
import type { Command } from '../../framework/define.ts'

export interface ThreadsInput {
  readonly node: string | undefined
}

/** Unavailable values are null. */
export interface ThreadLine extends Located {
  /** User-facing number, inherited by a replacement. 0 is the main thread, null the spare. */
  readonly slot: number | null
  /** Never reused. */
  readonly id: number
  readonly status: ThreadStatus | 'spare' | 'main' | 'silent'
  /** The actor whose code a silent thread is running, and the source line. */
  readonly blockedBy?: { readonly actor: string; readonly line?: string | undefined }
  readonly roots: number
  readonly actors: number | null
  /** Recent utilization, from 0 to 1. */
  readonly loadShare: number | null
  /** Milliseconds that it has been busy since its start. */
  readonly cpuMs: number | null
  readonly heapMiB: number | null
  /** How long it has been ready, in milliseconds. */
  readonly readyMs: number | null
  /** How often its slot was given to another thread. */
  readonly replaced: number
}

export interface ThreadList {
  readonly threads: readonly ThreadLine[]
  /** Threads that were lost and replaced since the start. */
  readonly replaced: number
}

/** Timeout for a thread's statistics. */
const statsTimeoutMs = 500

export const threads: Command<ThreadsInput, ThreadList> = defineCommand({
  name: 'threads',
  summary: 'List the threads of the node with their actor counts and load.',
  details:
    'Thread 0 is the main thread. A "silent" thread did not respond: it is about to be replaced, or blocked by the actor that is named below the table. ' +
    'A new thread replaces one that is lost, or the spare if the node has one.',
  risk: 'low',
  role: 'view',
  parameters: { node: acrossNodes('this one') },
  examples: ['threads', 'threads --node all'],
  across: {
    unasked: () => 'own',
    merge: (parts) => ({
      threads: parts.flatMap(({ data, node }) => data.threads.map((line) => locatedAt(line, node))),
      replaced: parts.reduce((sum, { data }) => sum + data.replaced, 0),
    }),
  },
  view: async () => (await import('./threads.view.ts')).threads,
  async run(_input, { node, signal }) {
    const { coordinator } = node
    const asked = new Set(coordinator?.workerPool.serving.flatMap(({ id, isReady }) => (isReady ? [id] : [])))
    const { parts } = await gather(node, threadStatsProbe, { input: null, signal, ms: statsTimeoutMs })
    const byId = new Map(parts.map(({ id, data }) => [id, data]))
    const main = mainLine(node, byId.get(0))
    if (coordinator === undefined) return { threads: [main], replaced: 0 }
    const { members } = coordinator.workerPool
    const sorted = members.toSorted((a, b) => (a.slot || Infinity) - (b.slot || Infinity))
    const lines = sorted.map((member) => {
      const vital = byId.get(member.id)
      return lineOf(member, {
        node,
        coordinator,
        vital,
        isSilent: asked.has(member.id) && vital === undefined,
      })
    })
    return { threads: [main, ...(await Promise.all(lines))], replaced: coordinator.workerPool.replaced }
  },
})

function mainLine({ coordinator, runtime }: CommandNode, vital: ThreadStats | undefined): ThreadLine {
  const { host, startedAtWallMs, guardian } = runtime
  return {
    slot: 0,
    id: 0,
    status: 'main',
    roots: coordinator?.directory.homes.countOn(0) ?? guardian.childCount,
    actors: vital?.actors ?? null,
    loadShare: null,
    cpuMs: null,
    heapMiB: vital?.heapMiB ?? null,
    readyMs: Math.max(0, host.clock.wall() - startedAtWallMs),
    replaced: 0,
  }
}

interface Known {
  readonly node: CommandNode
  readonly coordinator: ThreadCoordinator
  readonly vital: ThreadStats | undefined
  /** The query timed out. */
  readonly isSilent: boolean
}

async function lineOf(
  member: PoolWorker,
  { node, coordinator, vital, isSilent }: Known,
): Promise<ThreadLine> {
  const { slot, id, status, loadShare, readyMs, thread } = member
  const culprit = isSilent ? await blockerOf(thread) : undefined
  return {
    slot: slot === 0 ? null : slot,
    id,
    status: isSilent ? 'silent' : status,
    ...(culprit && { blockedBy: { actor: culprit.actor, line: culprit.line } }),
    roots: coordinator.directory.homes.countOn(id),
    actors: vital?.actors ?? null,
    loadShare: Math.round(loadShare * 1_000) / 1_000,
    cpuMs: Math.round(thread.usage().activeMs),
    heapMiB: vital?.heapMiB ?? null,
    readyMs: readyMs === undefined ? null : Math.round(node.runtime.host.clock.now() - readyMs),
    replaced: coordinator.workerPool.replacedIn.get(slot) ?? 0,
  }
}
