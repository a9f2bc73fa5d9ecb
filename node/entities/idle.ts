// Collects a cell's inputs to the passivation policy.
import { traced } from '../../runtime/cell-flags.ts'
import type { Cell } from '../../runtime/cell.ts'
import type { PassivationInput } from './may-sleep.ts'

/** @param isQuiet whether the actor has no writes in flight */
export function passivationInputOf(cell: Cell, isQuiet: (cell: Cell) => boolean): PassivationInput {
  const { flags, host, mailbox, signals } = cell
  const rare = cell.extrasIfAny
  return {
    // Every flag except `traced` indicates activity.
    isBusy: (flags & ~traced) !== 0 || host.current?.to === cell || host.supervision.isActing(cell),
    hasMail: !mailbox.isEmpty || signals !== undefined || (rare?.offers?.size ?? 0) > 0,
    children: cell.childCount,
    timers: rare?.timers?.size ?? 0,
    stashed: rare?.stash?.length ?? 0,
    watchers: rare?.watchers?.size ?? 0,
    watching: (rare?.watching?.size ?? 0) + (rare?.watchingRemote?.size ?? 0),
    accepted: cell.accepted,
    isUnsaved: !isQuiet(cell),
  }
}
