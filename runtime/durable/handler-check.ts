// Staged changes commit when a handler or hook completes, so staging is allowed only inside one.
import { Fault } from '../faults/fault.ts'
import type { Cell } from '../cell/cell.ts'

export function isInHandler(cell: Cell): boolean {
  return cell.isBusy || cell.host.current?.to === cell || cell.host.hooks > 0
}

/** @throws {Fault} `handler-over` */
export function checkInHandler(cell: Cell, attempt: string): void {
  if (isInHandler(cell)) return
  throw new Fault(
    'handler-over',
    `${attempt}: the handler has already completed, so this cannot be committed`,
    {
      hint: 'Await all asynchronous work in the handler.',
    },
  )
}
