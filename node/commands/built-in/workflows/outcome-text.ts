// Says what an action on runs has led to, for the console and the inspector.
import type { Acted } from './actions.ts'

export function outcomeText({ action, isDryRun, matched, status, fault, statuses }: Acted): string {
  const runs = `${matched} ${matched === 1 ? 'run' : 'runs'}`
  if (isDryRun) return `Would ${action} ${runs}.`
  if (matched === 0) return 'No run matches.'
  if (action === 'delete') return `Deleted ${runs}.`
  const prefix = action === 'signal' ? 'The signal is stored. ' : ''
  if (statuses !== undefined) {
    const counts = Object.entries(statuses).map(([name, count]) => `${count} ${name}`)
    return `${prefix}Applied "${action}" to ${runs}. Now: ${counts.join(', ')}.`
  }
  if (fault === undefined) return `${prefix}The run is ${status}.`
  return `${prefix}The run ${status === 'failed' ? 'has failed' : 'is paused'}: ${fault.message}`
}
