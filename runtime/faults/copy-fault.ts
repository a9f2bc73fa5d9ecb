// What remains of a fault when it is sent or stored.
import { Fault } from './fault.ts'

/** The copy lacks a subclass and its fields, also in its cause. It keeps the stacks, which show a developer the line. */
export function copyFault(fault: Fault): Fault {
  const copy = Fault.from(Fault.prototype.toJSON.call(fault))
  copyStack(fault, copy)
  copyStack(fault.cause, copy.cause)
  return copy
}

function copyStack(original: unknown, copy: unknown): void {
  if (!Error.isError(original) || !Error.isError(copy)) return
  // Formatting a stack is slow, and few are ever read.
  Object.defineProperty(copy, 'stack', {
    get: () => original.stack,
    set(value: unknown) {
      Object.defineProperty(copy, 'stack', { value, writable: true })
    },
  })
}
