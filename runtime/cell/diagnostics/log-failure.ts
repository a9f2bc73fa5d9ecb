// Logs what an app's code has thrown, with the request that has led to it.
import type { Fault } from '../../faults/fault.ts'
import type { EventLog } from './event-log.ts'

/** @param metadata has the caller and the trace, which are no longer in the context once the code has thrown */
export function logFailure(
  { events }: { readonly events: EventLog },
  subject: { readonly path: string },
  fault: Fault,
  metadata: Readonly<Record<string, string>> | undefined,
): void {
  events.emit('log', subject, {
    level: 'error',
    message: fault.message,
    details: fault,
    ...(metadata && { metadata }),
  })
}
