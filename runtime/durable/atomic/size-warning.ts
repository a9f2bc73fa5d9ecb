// Tells a developer that an entity without events has outgrown storing its whole state.
import { largeStateBytes } from '../state/stored-state.ts'
import { warnOnce } from '../../diagnostics/warn-once.ts'
import type { Cell } from '../../cell.ts'

/** A smaller state than `largeStateBytes` costs too much only if it is written again and again. */
const repeated = { bytes: 100_000, writes: 20 }
const counts = new WeakMap<Cell['definition'], number>()

export function warnOfLargeState(cell: Cell, bytes: number, isChanged: boolean): void {
  if (bytes <= repeated.bytes) return
  const count = (counts.get(cell.definition) ?? 0) + Number(isChanged)
  counts.set(cell.definition, count)
  if (bytes <= largeStateBytes && count < repeated.writes) return
  const size = bytes > largeStateBytes ? `${largeStateBytes / 1_024} KiB` : `${repeated.bytes / 1_000} kB`
  warnOnce(
    cell,
    `The state has more than ${size}, and each change copies and stores all of it. Use events, or one entity for each item.`,
  )
}
