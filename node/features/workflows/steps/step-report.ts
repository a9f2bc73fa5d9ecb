// Reports the attempts of steps, and failed runs, to the operation counts, the log and the trace.
import { logFailure } from '../../../../runtime/cell/diagnostics/log-failure.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { localRef } from '../../../../runtime/messaging/ref.ts'
import type { Host } from '../../../../runtime/cell/cell.ts'
import type { WorkflowSelf } from '../history/history.ts'

/** Work that no message encloses. A span recorder turns it into a span if the metadata has a sampled trace. */
export interface WorkSpan {
  readonly node: string
  readonly path: string
  readonly name: string
  readonly tookMs: number
  /** A fault's code; empty on success. */
  readonly error: string
  readonly fault?: Fault | undefined
  readonly metadata: Readonly<Record<string, string>> | undefined
}

export const workChannel = 'troupe:work'
const spans = process.getBuiltinModule('node:diagnostics_channel').channel(workChannel)

export function publishSpan({ name: node }: Host, span: Omit<WorkSpan, 'node'>): void {
  if (spans.hasSubscribers) spans.publish({ ...span, node })
}

/** Returns the function that ends the attempt. Only its first call counts, since a function can outlast its timeout. */
export function beginAttempt(
  { ref, path, state: { metadata } }: WorkflowSelf,
  step: string,
): (fault?: Fault) => void {
  const { host } = localRef(ref)
  const operation = host.operations.beginStep(path.split('/', 1).join(''), step, path)
  const startMs = host.clock.now()
  let isOver = false
  return (fault) => {
    if (isOver) return
    isOver = true
    operation.end(fault)
    publishSpan(host, {
      path,
      name: `step ${step}`,
      tookMs: host.clock.now() - startMs,
      error: fault?.code ?? '',
      fault,
      metadata,
    })
    if (fault?.code === 'step-failed' && !Fault.is(fault.cause)) logFailure(host, { path }, fault, metadata)
  }
}
