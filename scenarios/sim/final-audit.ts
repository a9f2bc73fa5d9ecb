// Collects message counters and dead letters at the end of a simulation.
import { sumsOf } from '../../node/hosting/threads/message-counters.ts'
import type { RunRecorder } from './run-recorder.ts'
import type { TestCluster } from '../testing/test-cluster.ts'

/** Logs the counters for C-ACCOUNT. @returns the discrepancies */
export async function runFinalAudit({ running }: TestCluster, recorder: RunRecorder): Promise<string[]> {
  const audits = await Promise.all(running.map(({ node }) => node.auditAll()))
  addDeadLetters(recorder)
  recorder.add('run', { type: 'books', path: '', account: sumsOf(audits) })
  const differences = audits.flatMap((audit, index) =>
    audit.differences.map(
      (difference) => `the counters of ${running[index]?.label} do not balance: ${difference}`,
    ),
  )
  return [...differences, ...askDiscrepancies(recorder)]
}

/** More completions than asks means that an ask completed twice. */
function askDiscrepancies({ runtimes }: RunRecorder): string[] {
  return runtimes.flatMap(([node, runtime]) => {
    const { opened, waiting } = runtime.host.asks
    return waiting < 0 ? [`${opened - waiting} of ${opened} asks of ${node} have ended`] : []
  })
}

/** Includes dead processes and threads, whose records are still valid. */
function addDeadLetters(recorder: RunRecorder): void {
  const sent = new Set(recorder.log.flatMap((line) => (line.type === 'sent' ? [line.id] : [])))
  const handled = new Set(recorder.log.flatMap((line) => (line.type === 'handled' ? [line.id] : [])))
  for (const [place, [node, { host }]] of recorder.runtimes.entries()) {
    const letters = host.deadLetters.list()
    const forgotten = host.deadLetters.total - letters.length
    if (forgotten > 0) recorder.add(node, { type: 'note', kind: 'letters-forgotten', why: `${forgotten}` })
    for (const { reason, envelope } of letters) {
      const id = idOf(envelope.payload)
      // A forwarding actor logs the message as handled first, and may be stopped while awaiting its own ask.
      if (id === undefined || (reason === 'handler-abandoned' && handled.has(id))) continue
      if (reason === 'message-poisoned') recorder.add(node, { type: 'quarantined', id, place })
      else if (sent.has(id)) recorder.add(node, { type: 'dead', id, reason })
    }
  }
}

/** A workload payload is an id, or an array that starts with one. */
function idOf(payload: unknown): string | undefined {
  const id: unknown = Array.isArray(payload) ? payload[0] : payload
  return typeof id === 'string' ? id : undefined
}
