// Connects the recovery from leaks to a node's threads and heap monitor.
import { memoryBudget } from './platform/memory/memory-budget.ts'
import { actorBytesOf } from './hosting/threads/actor-memory.ts'
import { LeakRecovery } from './hosting/thread-recovery/leak-recovery.ts'
import { replaceWorker } from './hosting/thread-recovery/worker-replacement.ts'
import type { Node } from './node.ts'
import type { SystemClock } from './platform/system/system-clock.ts'
import type { HeapMonitor } from './hosting/threads/heap-monitor.ts'

export function leakRecoveryOf(node: Node, monitor: HeapMonitor, clock: SystemClock): LeakRecovery {
  const heldBytes = async (thread: number): Promise<number> =>
    thread === 0 || node.coordinator === undefined
      ? actorBytesOf(node.runtime) + memoryBudget.usedBytes
      : await node.coordinator.call(thread, 'actor-bytes', null)
  return new LeakRecovery({
    clock: { now: () => clock.now(), alarm: (atMs, run) => clock.backgroundAlarm(atMs, run) },
    refusals: () => node.entityManager.register.memoryRefusals,
    measure: () =>
      Promise.all(
        Array.from(monitor.liveMiBByThread(), async ([thread, liveMiB]) => ({
          thread,
          liveMiB,
          heldMiB: (await heldBytes(thread)) / 2 ** 20,
        })),
      ),
    async replace(thread) {
      if (node.coordinator !== undefined) await replaceWorker(node.coordinator, thread, () => clock.now())
    },
    warn: (message) => node.runtime.host.events.log('warn', { path: node.name }, message),
  })
}
