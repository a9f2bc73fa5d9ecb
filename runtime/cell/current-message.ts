// Finds the message on whose behalf code runs, and checks whether that message may change its actor.
import { contextMessage } from './context.ts'
import { Fault } from '../faults/fault.ts'
import type { Cell } from './cell.ts'
import type { Envelope } from '../protocol/envelope.ts'

/** The message on whose behalf the calling code runs. */
export function currentMessage(cell: Cell): Envelope | undefined {
  const context = contextMessage()
  if (context?.to === cell) return context
  return cell.host.current?.to === cell ? cell.host.current : cell.current
}

/** @throws {Fault} `handler-read-only` `handler-over` */
export function checkWritable(cell: Cell, attempt: string): void {
  const { readOnly, isAtomic } = cell.definition
  if (readOnly.size === 0 && !isAtomic) return
  const envelope = currentMessage(cell)
  if (envelope === undefined || !readOnly.has(envelope.name)) {
    if (cell.atomic?.isOpenFor(envelope) !== false) return
    throw new Fault(
      'handler-over',
      `Cannot ${attempt} in "${cell.path}": only a running handler may change an entity`,
      {
        hint: 'Send the entity a message, or give the task a "done" handler.',
      },
    )
  }
  throw new Fault(
    'handler-read-only',
    `Cannot ${attempt} in "${cell.path}": "${envelope.name}" is read-only`,
    {
      hint: 'Send the actor a message that makes the change, or remove the handler from readOnly.',
    },
  )
}
