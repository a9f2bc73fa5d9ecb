// Collects the message counters of all threads into one audit.
import { Fault } from '../../../runtime/faults/fault.ts'
import { countersOf, mergeCounters, trafficOf } from './message-counters.ts'
import { withTimeout } from '../../../runtime/time/timeout.ts'
import type { Runtime } from '../../../runtime/runtime.ts'
import type { ThreadCounters, NodeAudit } from './message-counters.ts'
import type { WorkerPool } from './worker-pool.ts'

/** Timeout per thread. A slower thread may be blocked and is left out. */
export const countersMsMax = 2_000

export interface AuditDeps {
  readonly runtime: Runtime
  readonly workerPool: WorkerPool
  readonly slotOf: (thread: number) => number
  /**
   * Fetches a thread's counters.
   * @throws {Fault} `thread-lost`
   */
  books(thread: number): Promise<ThreadCounters>
}

/** Uses two rounds, so that all sent counts are sampled after all read counts. */
export async function auditOf({ runtime, workerPool, slotOf, books }: AuditDeps): Promise<NodeAudit> {
  const ask = async (thread: number): Promise<ThreadCounters | undefined> => {
    try {
      return await withTimeout(runtime.host, countersMsMax, books(thread))
    } catch (error) {
      if (Fault.is(error)) return undefined
      throw error
    }
  }
  const threads = workerPool.serving.map(({ id }) => id)
  const first = [countersOf(0, runtime), ...(await Promise.all(threads.map(ask)))].filter(
    (one) => one !== undefined,
  )
  const answered = first.map(({ thread }) => thread)
  const later = await Promise.all(answered.slice(1).map(ask))
  const traffic = new Map<number, Pick<ThreadCounters, 'links' | 'held'>>([[0, trafficOf(runtime)]])
  for (const one of later) if (one !== undefined) traffic.set(one.thread, one)
  const silent = threads.filter(
    (thread) => !answered.includes(thread) && workerPool.member(thread) !== undefined,
  )
  return mergeCounters(first, traffic, {
    lostThreads: workerPool.replaced,
    silent: silent.map(slotOf),
    slotOf,
  })
}
