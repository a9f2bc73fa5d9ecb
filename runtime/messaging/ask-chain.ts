// Detects deadlocks in chains of asks.
import { busy, ended, halting } from '../cell/cell-flags.ts'
import { Fault } from '../faults/fault.ts'
import { isControl } from '../protocol/call-message.ts'
import type { Cell } from '../cell/cell.ts'
import type { Envelope } from '../protocol/envelope.ts'

/** Maximum length of an ask chain; a longer one fails with `ask-cycle`. Each ask walks its chain. */
export const askChainMax = 100

/**
 * Checks that the target is not transitively waiting for the caller.
 * @throws {Fault} `ask-cycle`
 */
export function checkAskCycle(cell: Cell, name: string, cause: Envelope): void {
  let length = 0
  let step: Envelope | undefined = cause
  while (step !== undefined && step.origin !== undefined && length < askChainMax) {
    if (isHandling(cell, step)) break
    length++
    step = step.origin.cause
  }
  if (step === undefined || (!isHandling(cell, step) && length < askChainMax)) return
  // These do not wait for the running handler.
  if (length < askChainMax && (isControl(name) || cell.definition.readOnly.has(name))) return
  const chain: string[] = []
  for (let one: Envelope | undefined = cause; one !== undefined && one !== step; one = one.origin?.cause)
    chain.push(one.to.path)
  const cycle = [...chain, cell.path].toReversed().join('" → "')
  throw new Fault(
    'ask-cycle',
    isHandling(cell, step)
      ? `Cannot ask "${cell.path}" for "${name}": it would deadlock, along "${cycle}" → "${cell.path}"`
      : `Cannot ask "${cell.path}" for "${name}": the ask chain has ${chain.length} actors, the limit is ${askChainMax}`,
    { hint: 'Replace one ask in the chain with a tell, or make it before the chain starts.' },
  )
}

function isHandling(cell: Cell, step: Envelope): boolean {
  if (step.to !== cell || (cell.flags & (halting | ended)) !== 0) return false
  return cell.host.current === step || ((cell.flags & busy) !== 0 && cell.current === step)
}
