// What a span says about a bug. The error's message is left out, because it can quote users' data.
import { reportsBug } from '../../../../runtime/handlers/failure-kind.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { isBugAs, referenceOf } from '../../../../runtime/faults/bug-reports.ts'
import { sourceOf } from '../../../../runtime/faults/fault-source.ts'
import { describeThrown } from '../../../../runtime/faults/thrown.ts'

export interface SpanBug {
  readonly type: string
  readonly frames: string
  readonly reference: string | undefined
}

const framesMost = 20

/** Undefined for a refusal or an outage. */
export function bugIn(thrown: unknown): SpanBug | undefined {
  if (!Fault.is(thrown)) return isBugAs(thrown, 'handler-failed') ? describe(thrown as Error) : undefined
  const { code, cause, details } = thrown
  if (sourceOf(thrown) !== 'troupe') return undefined
  // The copy of another actor's fault has a cause whose frames are those of the copying.
  const isOriginal = !Fault.is(cause) && !Object.hasOwn(Object(cause) as object, 'name')
  if (isOriginal && isBugAs(cause, code)) return describe(cause as Error)
  if (!reportsBug(thrown) && !isBugAs(cause, code)) return undefined
  const { line, reference } = details ?? {}
  return {
    type: cause === undefined ? code : describeThrown(cause).name,
    frames: typeof line === 'string' ? `    at ${line}` : framesOf(thrown),
    reference: typeof reference === 'string' ? reference : undefined,
  }
}

function describe(error: Error): SpanBug {
  return { type: describeThrown(error).name, frames: framesOf(error), reference: referenceOf(error) }
}

/** A message can have lines that look like frames. */
function framesOf({ stack, message }: Error): string {
  const lines = typeof stack === 'string' ? stack.replace(message, '').split('\n') : []
  return lines
    .filter((line) => line.startsWith('    at '))
    .slice(0, framesMost)
    .join('\n')
}
