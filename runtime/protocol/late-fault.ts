// Faults that arise after a message has taken effect. A caller must not take them for refusals.
import { Fault } from '../faults/fault.ts'
import { hasTrait } from '../faults/declaration.ts'

/** The handler has completed, but its reply cannot be delivered. */
export function unsentReply(error: unknown, attempted: string = 'Cannot send a reply'): Fault {
  const fault = Fault.wrap(error, 'payload-unencodable', attempted)
  return withUnknownOutcome(fault, fault.message)
}

/** The error of the running handler, marked if it is a refused write that followed a stored one. */
export function afterStoredWrites(
  cell: { readonly path: string; readonly hasStored: boolean },
  error: unknown,
): unknown {
  if (!cell.hasStored || !Fault.is(error) || error.outcome === 'unknown') return error
  return hasTrait(error, 'journal') || hasTrait(error, 'unwritable')
    ? withUnknownOutcome(error, `${error.message}; the earlier writes of "${cell.path}" are stored`)
    : error
}

function withUnknownOutcome(fault: Fault, message: string): Fault {
  // An unknown outcome alone would make callers retry.
  const details = { ...fault.details, ...(hasTrait(fault, 'unwritable') && { isTransient: false }) }
  return Fault.from({ ...fault.toJSON(), message, details, outcome: 'unknown' })
}
