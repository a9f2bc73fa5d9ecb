// Tells a pool which of its workers can take jobs.
import { down, starting } from '../../../runtime/cell/cell-flags.ts'
import { awaitsRespawn, proxyNameOf } from '../../../runtime/lifecycle/remote-child-proxy.ts'
import { localRef } from '../../../runtime/messaging/ref.ts'
import type { Ref } from '../../../runtime/definitions/actor.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'

/** Both fields are absent while the worker runs. */
export interface WorkerHealth {
  /** `stopped`: supervision has given the worker up. */
  readonly status?: 'restarting' | 'stopped'
  /** The message of a restarting worker's last fault. */
  readonly lastFault?: string
}

/** The cell that the pool supervises: the worker's own, or its proxy. Undefined once it has terminated. */
export function supervisedCell(pool: Ref, worker: Ref, isPlaced: boolean): Cell | undefined {
  const { host } = localRef(pool)
  if (isPlaced) return host.cellAt(`${pool.path}/${proxyNameOf(worker.path)}`)
  // A ref has no cell right after a move.
  return localRef(worker).cell ?? host.cellAt(worker.path)
}

export function healthOf(cell: Cell | undefined): WorkerHealth {
  if (cell === undefined) return { status: 'stopped' }
  if ((cell.flags & (down | starting)) === 0) return {}
  const { lastFault } = cell.extras
  return { status: 'restarting', ...(lastFault && { lastFault: lastFault.message }) }
}

/** Jobs without a key go to the workers with the lowest rank: running, then restarting, then stopped. */
export function rankOf(cell: Cell | undefined): 0 | 1 | 2 {
  if (cell !== undefined && (cell.flags & (down | starting)) === 0) return 0
  return cell === undefined ? 2 : 1
}

/** Whether the pool must keep a placed worker's jobs, because the worker has no mailbox for now. */
export function lacksMailbox(cell: Cell | undefined): boolean {
  return cell !== undefined && awaitsRespawn(cell)
}
