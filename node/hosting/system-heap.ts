// The heap of the calling thread, as the heap monitor measures and shrinks it.
import { setImmediate } from 'node:timers/promises'
import { getHeapStatistics } from 'node:v8'
import { activeEntities } from './entities/active-entities.ts'
import { heapBudgetMiB, mainHeapMiB } from '../platform/memory/worker-limits.ts'
import { collectGarbage } from '../platform/system/garbage-collector.ts'
import { SystemClock } from '../platform/system/system-clock.ts'
import { HeapMonitor, usedMiB } from './threads/heap-monitor.ts'
import type { Host } from '../../runtime/cell/cell.ts'
import type { MonitoredHeap } from './threads/heap-monitor.ts'
import type { ThreadCollection } from './threads/thread-start.ts'

/** A monitor with this process's budget. It does not keep the process alive. */
export function systemHeapMonitor(): HeapMonitor {
  const clock = new SystemClock()
  return new HeapMonitor(
    { now: () => clock.now(), alarm: (atMs, run) => clock.backgroundAlarm(atMs, run) },
    () => process.memoryUsage.rss() / 2 ** 20,
    heapBudgetMiB(),
  )
}

/** Returns the function that ends the monitoring. */
export function monitorMainHeap(monitor: HeapMonitor, host: Host): () => void {
  const heap: MonitoredHeap = {
    get mibMax() {
      return mainHeapMiB()
    },
    usedMiB: () => Promise.resolve(usedMiB(getHeapStatistics())),
    collect: (share) =>
      void shrinkHeap(host, share).then(({ leftMiB, entities }) =>
        monitor.collected(heap, leftMiB, entities),
      ),
  }
  monitor.add(heap)
  return () => monitor.remove(heap)
}

/** Passivates that share of the thread's durable entities, and forces a stop-the-world collection. */
export async function shrinkHeap(host: Host | undefined, share: number): Promise<ThreadCollection> {
  const table = host && activeEntities.get(host)
  if (share > 0) await table?.passivateShare(share, setImmediate)
  collectGarbage('major')
  // Dead buffers are freed in the background, and count as used until the next collection begins.
  collectGarbage('minor')
  return { leftMiB: usedMiB(getHeapStatistics()), entities: table?.presence ?? 'never' }
}
