// The `Fault` that Troupe's own code imports. It makes instances of the public class, but accepts only the codes of the
// fault table, and records that Troupe made them. An app's fault with the same code is therefore not mistaken for one.
import { Fault } from './faults/fault-class.ts'
import { markAsTroupes } from './faults/fault-source.ts'
import type { FaultOptions } from './faults/fault-class.ts'
import type { FaultCode } from './faults/fault-table.ts'

export type { FaultOptions, FaultOutcome, FaultRecord } from './faults/fault-class.ts'
export type { FaultCode } from './faults/fault-table.ts'

interface DeclaredFaultClass extends Pick<typeof Fault, 'is' | 'from' | 'prototype'> {
  new (code: FaultCode, message: string, options?: Partial<FaultOptions>): Fault
  wrap(error: unknown, code: FaultCode, attempted: string, details?: FaultOptions['details']): Fault
}

/** A subclass would have another prototype, so its faults would not equal their copies from other threads. */
function construct(...args: ConstructorParameters<typeof Fault>): Fault {
  return markAsTroupes(Reflect.construct(Fault, args, new.target) as Fault)
}

function wrap(...args: Parameters<typeof Fault.wrap>): Fault {
  const [error] = args
  return Fault.is(error) ? error : markAsTroupes(Fault.wrap(...args))
}

const DeclaredFault = Object.assign(construct, {
  prototype: Fault.prototype,
  is: Fault.is,
  from: Fault.from,
  wrap,
}) as unknown as DeclaredFaultClass
type DeclaredFault = Fault

export { DeclaredFault as Fault }
