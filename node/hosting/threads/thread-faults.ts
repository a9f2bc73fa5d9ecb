// Faults for each way in which a worker thread can be lost.
import { Fault } from '../../../runtime/faults/fault.ts'
import { describeThrown } from '../../../runtime/faults/thrown.ts'
import { stackHead } from '../../../runtime/faults/stack-head.ts'
import type { Culprit } from '../../../runtime/contracts/threads.ts'
import type { FaultCode } from '../../../runtime/faults/fault.ts'

/** An uncaught exception or unhandled rejection. */
export function crashedFault(thread: number, thrown: unknown): Fault {
  const { name, message } = describeThrown(thrown)
  const what = message === '' ? name : `${name}: ${message}`
  return new Fault('thread-crashed', `Cannot continue thread ${thread}: it threw ${what}`, {
    hint: 'Fix the code that threw: supervisors do not catch errors outside handlers.',
    details: { thread, name, message, stack: stackHead(thrown) },
    cause: thrown,
  })
}

/** The thread called `process.exit` or its event loop emptied. */
export function exitedFault(thread: number, exitCode: number): Fault {
  return new Fault('thread-exited', `Cannot continue thread ${thread}: it exited with code ${exitCode}`, {
    hint: 'Do not call process.exit in a thread; use self.stop to end an actor.',
    details: { thread, exitCode },
  })
}

export function memoryFullFault(thread: number, heapMiBMax: number): Fault {
  return new Fault(
    'thread-memory-full',
    `Cannot continue thread ${thread}: its heap exceeded the limit of ${heapMiBMax} MiB`,
    {
      hint: 'Look for an actor with unbounded state or mailbox growth, or raise the heap limit.',
      details: { thread, heapMiBMax },
    },
  )
}

export function terminatedFault(thread: number): Fault {
  return new Fault('thread-terminated', `Cannot continue thread ${thread}: the node terminated it`, {
    hint: 'See the preceding event for the reason.',
    details: { thread },
  })
}

/** Names the actor whose code ended the thread, in the message and as `details.actor`. */
export function blamedOn(fault: Fault, given: Culprit | string | undefined): Fault {
  if (given === undefined) return fault
  const culprit = typeof given === 'string' ? { actor: given } : given
  const handler = culprit.handler === undefined ? '' : ` in its handler "${culprit.handler}"`
  const { code, message, hint, details, cause } = fault
  return new Fault(code as FaultCode, `${message}, while running "${culprit.actor}"${handler}`, {
    hint,
    details: { ...details, ...culprit },
    ...(cause !== undefined && { cause }),
  })
}
