// Holds messages that an actor has deferred.
import { stashing } from '../cell/cell-flags.ts'
import { Fault } from '../faults/fault.ts'
import { toQueued } from '../protocol/envelope.ts'
import type { Cell } from '../cell/cell.ts'
import type { Envelope } from '../protocol/envelope.ts'

/** Stashed messages per actor. Without a limit, they would bypass the mailbox's bound. */
export const stashMax = 10_000

/**
 * Marks the current message to be stashed, unanswered, when its handler completes. If the handler throws, the
 * message fails instead.
 * @throws {Fault} `stash-full` `stash-misused`
 */
export function stashCurrent(cell: Cell): void {
  const current = cell.host.current
  const envelope = current?.to === cell ? current : cell.current
  if (envelope === undefined || (cell.flags & stashing) !== 0) {
    throw new Fault(
      'stash-misused',
      `Cannot stash in "${cell.path}": there is no current message, or it is already stashed`,
      {
        hint: 'Call self.stash() once, in the handler of the message.',
      },
    )
  }
  if (envelope.origin?.receipt !== undefined) {
    throw new Fault(
      'stash-misused',
      `Cannot stash in "${cell.path}": "${envelope.name}" is committed as handled when its handler completes`,
      { hint: 'Store the payload in the state until it can be processed.' },
    )
  }
  const held = cell.extrasIfAny?.stash?.length ?? 0
  if (held >= stashMax) {
    throw new Fault(
      'stash-full',
      `Cannot stash in "${cell.path}": it holds ${held} of ${stashMax} messages`,
      {
        hint: 'Refuse messages with a Fault instead, or unstash earlier.',
      },
    )
  }
  cell.flags |= stashing
}

export function addToStash(cell: Cell, envelope: Envelope): void {
  const { extras } = cell
  extras.stash ??= []
  extras.stash.push(toQueued(envelope))
}

/** Prepends the stash to the mailbox, oldest first. */
export function unstashAll(cell: Cell): void {
  const stash = cell.extrasIfAny?.stash
  if (stash === undefined || stash.length === 0) return
  for (let i = stash.length - 1; i >= 0; i--) {
    const envelope = stash[i]
    if (envelope !== undefined) cell.mailbox.unshift(envelope)
  }
  stash.length = 0
  cell.wake()
}
