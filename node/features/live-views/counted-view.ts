// Counts the outcome of each call of an entity's view.
import { withholdBug } from '../../../runtime/faults/bug-reports.ts'
import { logFailure } from '../../../runtime/cell/diagnostics/log-failure.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { asRefusal } from '../../../runtime/handlers/look-alikes.ts'
import type { Host } from '../../../runtime/cell/cell.ts'

export function countedView<V>(
  host: Host,
  { path, definition }: { readonly path: string; readonly definition: { readonly name: string } },
  view: (viewer: V) => unknown,
): (viewer: V) => unknown {
  const subject = `${definition.name} view`
  // One state can have thousands of viewers.
  let isLogged = false
  return (viewer) => {
    const operation = host.operations.begin(subject, '(view)', path)
    try {
      const value = view(viewer)
      operation.end()
      return value
    } catch (error) {
      if (isLogged) withholdBug(error)
      const fault = Fault.wrap(error, 'view-failed', `Cannot compute the view of "${path}"`)
      operation.end(fault)
      if (fault !== error && !isLogged) {
        isLogged = true
        logFailure(host, { path }, fault, undefined)
      }
      throw asRefusal(error)
    }
  }
}
