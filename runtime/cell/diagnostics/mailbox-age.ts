// Estimates how long the oldest message of a mailbox has waited. Messages carry no time, which would slow every tell.
// Instead, an actor with a backlog notes now and then how many messages it has accepted so far.
import { busy } from '../cell-flags.ts'
import type { Cell } from '../cell.ts'

/** Notes are at least this far apart, and further in an old backlog, so that there are few of them. */
const noteMsLeast = 100
const notesPerAge = 32

/** Call when the mailbox is not empty. @returns a lower bound on the age of its oldest message */
export function noteBacklog(cell: Cell, nowMs: number): number {
  const { accepted, waiting } = cell
  const notes = (cell.extras.backlogNotes ??= [])
  while (notes[0] !== undefined && notes[0].accepted <= accepted - waiting) notes.shift()
  const ageMs = nowMs - (notes[0]?.atMs ?? nowMs)
  const last = notes.at(-1)
  const isDue = last === undefined || nowMs - last.atMs >= Math.max(noteMsLeast, ageMs / notesPerAge)
  if (isDue && last?.accepted !== accepted) notes.push({ accepted, atMs: nowMs })
  return ageMs
}

/** Zero for an empty mailbox. */
export function mailboxAgeMs(cell: Cell, nowMs: number): number {
  if (cell.waiting === 0) return 0
  const notedMs = noteBacklog(cell, nowMs)
  const askedMs = cell.mailbox.peek(1)[0]?.origin?.sinceMs
  if (askedMs !== undefined) return Math.max(0, Math.round(nowMs - askedMs))
  // Nothing is noted while one handler runs, so the messages behind it count from its start.
  const busySinceMs = (cell.flags & busy) === 0 ? undefined : cell.busySinceMs
  return Math.round(Math.max(0, notedMs, nowMs - (busySinceMs ?? nowMs)))
}
