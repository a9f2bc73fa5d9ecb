// Replaces a worker that is still running: moves its roots to a successor, and ends it without blaming any of them.
import { terminatedFault } from '../threads/thread-faults.ts'
import { moveDeadlineMsDefault } from '../root-moves/thread/thread-moves.ts'
import type { ThreadCoordinator } from '../thread-coordinator.ts'

const concurrentMoves = 32
/** No further move begins after this time. */
const movingMsMost = 10_000

/** A root that cannot move starts again, as after any loss of its thread. */
export async function replaceWorker(
  coordinator: ThreadCoordinator,
  thread: number,
  nowMs: () => number,
): Promise<void> {
  const { workerPool, directory } = coordinator
  const worker = workerPool.member(thread)
  if (worker === undefined || worker.isLost) return
  const successor = worker.isForTrials || worker.slot === 0 ? undefined : workerPool.supersede(worker)
  if (successor !== undefined) {
    await Promise.allSettled([successor.ready.promise])
    const untilMs = nowMs() + movingMsMost
    const roots = directory.homes.on(thread).values()
    const moveRest = async (): Promise<void> => {
      for (const { top } of roots) {
        if (nowMs() > untilMs) return
        if (directory.homes.get(top)?.thread !== thread) continue
        await Promise.allSettled([coordinator.move(top, successor.slot, moveDeadlineMsDefault, true)])
      }
    }
    await Promise.all(Array.from({ length: concurrentMoves }, moveRest))
  }
  await workerPool.terminate(worker, terminatedFault(worker.slot))
}
