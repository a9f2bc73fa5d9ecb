// Serializable view of a lifecycle event.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { wallText } from '../timestamps.ts'
import type { EventKind, LifecycleEvent } from '../../../../runtime/cell/diagnostics/event-log.ts'
import type { Plain } from '../../../platform/json/plain.ts'
import type { Placed } from '../dispatch/location.ts'
import type { ThreadContext } from '../context.ts'

export interface EventView extends Placed {
  readonly seq: number
  readonly at: string
  readonly kind: EventKind
  readonly path: string
  /** Human-readable detail; may be empty. */
  readonly text: string
  /** Structured detail: a fault, an exit, a restart count or a log line. */
  readonly detail: Plain
}

/** The path is computed here rather than when the event is recorded. */
export function eventView(
  local: ThreadContext,
  { seq, kind, subject, atMs, detail }: LifecycleEvent,
): EventView {
  return {
    seq,
    at: wallText(local, atMs),
    kind,
    path: subject.path,
    text: kind === 'passivated' ? '' : textOf(detail),
    detail: detailOf(local, detail),
  }
}

function detailOf(local: ThreadContext, detail: unknown): Plain {
  // A record is plain data by its type.
  if (Fault.is(detail)) return detail.toJSON() as unknown as Plain
  return local.operator.plain(detail) ?? null
}

function textOf(detail: unknown): string {
  if (Fault.is(detail)) return `${detail.code}: ${detail.message}`
  if (typeof detail === 'number') return `${detail} restart${detail === 1 ? '' : 's'} so far`
  if (typeof detail !== 'object' || detail === null) return ''
  const { by, operator, cause, fault, level, message, tries, attempt, delayMs, from } = detail as Readonly<
    Record<string, unknown>
  >
  if (typeof level === 'string') return `${level}: ${String(message)}`
  if (typeof from === 'string') return `from ${from}`
  if (typeof tries === 'number') return `"${String(message)}" after ${tries} tries`
  if (typeof attempt === 'number') return `attempt ${attempt} in ${Math.round(Number(delayMs))} ms`
  if (typeof operator === 'string') return `killed by ${operator}`
  if (typeof by === 'string')
    return by === 'itself' ? 'by itself' : `by ${by === 'sibling' ? 'a sibling' : 'request'}`
  if (typeof cause !== 'string') return ''
  const code = (fault as { readonly code?: unknown } | undefined)?.code
  return typeof code === 'string' ? `${cause}: ${code}` : cause
}
