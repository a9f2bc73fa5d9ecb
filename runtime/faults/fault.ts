// The `Fault` that Troupe's own code imports. It makes instances of the public class, but accepts only the codes of the
// fault table, and records that Troupe made them. An app's fault with the same code is therefore not mistaken for one.
import { publishIfBug } from './bug-reports.ts'
import { Fault } from './fault-class.ts'
import { markAsTroupes } from './fault-source.ts'
import type { FaultOptions } from './fault-class.ts'
import type { FaultCode } from './fault-table.ts'

export type { FaultOptions, FaultOutcome, FaultRecord } from './fault-class.ts'
export type { FaultCode } from './fault-table.ts'

interface DeclaredFaultClass extends Pick<typeof Fault, 'is' | 'from' | 'prototype'> {
  new (code: FaultCode, message: string, options?: Partial<FaultOptions>): Fault
  wrap(error: unknown, code: FaultCode, attempted: string, details?: FaultOptions['details']): Fault
}

/** A subclass would have another prototype, so its faults would not equal their copies from other threads. */
function construct(...args: ConstructorParameters<typeof Fault>): Fault {
  return markAsTroupes(Reflect.construct(Fault, args, new.target) as Fault)
}

/** What an app's code throws becomes a fault here, so this is also where its bugs are published. */
function wrap(...[error, code, attempted, details]: Parameters<typeof Fault.wrap>): Fault {
  if (Fault.is(error)) return error
  const reference = publishIfBug(error, code)
  return markAsTroupes(
    Fault.wrap(error, code, attempted, reference === undefined ? details : { ...details, reference }),
  )
}

const DeclaredFault = Object.assign(construct, {
  prototype: Fault.prototype,
  is: Fault.is,
  from: Fault.from,
  wrap,
}) as unknown as DeclaredFaultClass
type DeclaredFault = Fault

export { DeclaredFault as Fault }
