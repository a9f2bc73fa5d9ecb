// What a simulated app's users, services and nodes did, as lines of text.
import { inspect } from 'node:util'
import { escapeText } from '../../../runtime/faults/escape.ts'
import type { FaultLine } from '../../testing/history/run-log.ts'
import type { Outcome } from '../simulation.ts'
import type { Arena } from '../workloads/story.ts'

export const workloadBegins = 'the workload begins'
const uuid = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/g
const hintPrefix = 'possible cause: '

export function note({ recorder }: Arena, why: string): void {
  recorder.add('run', { type: 'note', kind: 'app', why })
}

/** Notes something that is allowed, but often explains a failure. The report of a failed seed repeats it. */
export function hint(arena: Arena, text: string): void {
  note(arena, `${hintPrefix}${text}`)
}

export function hintsOf({ log }: Outcome): string[] {
  const hints = log.flatMap((line) =>
    line.type === 'note' && line.why?.startsWith(hintPrefix) ? line.why : [],
  )
  return [...new Set(hints)]
}

export function brief(value: unknown): string {
  if (value instanceof Request) {
    const key = value.headers.get('idempotency-key')
    return `${value.method} ${value.url}${key === null ? '' : ` with key ${key}`}`
  }
  if (value instanceof Response) return String(value.status)
  if (value === undefined || value instanceof Error) return value?.message ?? ''
  return cut(inspect(value, { breakLength: Infinity, compact: true }), 100)
}

/** Escapes and shortens a line. A UUID counts as eight characters, so that ids do not push out the values. */
export function cut(text: string, characters: number): string {
  const uuids = text.slice(0, 2 * characters).match(uuid) ?? []
  return escapeText(text, characters + 28 * uuids.length)
}

export function withShortIds(text: string): string {
  return text.replaceAll(uuid, (id) => `${id.slice(0, 8)}…`)
}

export interface TimelineEvent {
  /** From the start of the workload, as the times of the faults are. */
  readonly atMs: number
  /** Its place in the run's log. */
  readonly logged: number
  readonly text: string
  /** Without nodes for a fault outside the cluster. */
  readonly fault?: Pick<FaultLine, 'number' | 'phase' | 'on'>
}

export function startMsOf({ log }: Outcome): number {
  return log.find((line) => line.type === 'note' && line.why === workloadBegins)?.atMs ?? 0
}

export function eventsOf(outcome: Outcome): TimelineEvent[] {
  const startMs = startMsOf(outcome)
  return outcome.log.flatMap((line, logged): TimelineEvent | [] => {
    const atMs = line.atMs - startMs
    if (line.type === 'note' && line.kind === 'app') return { atMs, logged, text: line.why ?? '' }
    if (line.type !== 'fault') return []
    const where = /^(bad|service|client|isolate|split)/.test(line.fault) ? '' : ` of ${line.on.join(', ')}`
    const fault = { ...line, on: /^(bad|service|client)/.test(line.fault) ? [] : line.on }
    return { atMs, logged, text: `FAULT ${line.fault}${where} ${line.phase}s`, fault }
  })
}

export function eventText({ atMs, text }: TimelineEvent): string {
  return `${`${Math.round(atMs)} ms`.padStart(10)}  ${text}`
}

export function timelineOf(outcome: Outcome): string[] {
  return eventsOf(outcome).map(eventText)
}
