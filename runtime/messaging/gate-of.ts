// Finds the output gate that holds what a handler sends.
import { Cell } from '../cell/cell.ts'
import type { Envelope } from '../protocol/envelope.ts'
import type { Gate } from './output-gate.ts'

/**
 * Called before each handler. For an entity, this opens the message's changes. The message keeps its gate, because code
 * that a handler leaves behind can outlast its incarnation, and still refer to the state that was lost with it.
 */
export function noteGate(cell: Cell, envelope: Envelope): void {
  if (cell.gate !== undefined) envelope.gate = cell.atomic?.begin(envelope) ?? cell.gate
}

/** Also if it is open: a value must still be copied, since the next message changes the state at once. */
export function gateOf(cause: Envelope | undefined): Gate | undefined {
  if (!(cause?.to instanceof Cell) || !cause.to.definition.hasOutputGate) return undefined
  return (cause.gate as Gate | undefined) ?? cause.to.gate
}
