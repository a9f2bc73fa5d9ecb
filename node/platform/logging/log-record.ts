// Turns a runtime's events into log records.
import { referenceNote } from '../../../runtime/faults/bug-reports.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { shortStack } from '../../../runtime/faults/stack-head.ts'
import { plain } from '../json/plain.ts'
import { contextErrand, contextMessage } from '../../../runtime/cell/context.ts'
import type { EventKind, LifecycleEvent } from '../../../runtime/cell/diagnostics/event-log.ts'
import type { Plain } from '../json/plain.ts'
import type { Runtime } from '../../../runtime/runtime.ts'

/** Characters kept of a log message or stack. */
export const logTextMax = 8_192

export const logLevels = ['debug', 'info', 'warn', 'error', 'silent'] as const
export type LogLevel = (typeof logLevels)[number]

/** One log entry, as JSON-compatible data. */
export interface LogRecord {
  readonly level: Exclude<LogLevel, 'silent'>
  /** Milliseconds since 1970. */
  readonly time: number
  readonly node: string
  /** The actor's path, or the node or thread concerned. */
  readonly path: string
  /** `log` for `self.log`, otherwise the lifecycle event. */
  readonly event: EventKind
  readonly message: string
  readonly details?: Plain | undefined
  readonly stack?: string | undefined
  /** The caller of the request that has led to the entry. */
  readonly caller?: string
  /** The W3C trace id of that request, if it is sampled. */
  readonly trace?: string
}

const logged: Partial<Record<EventKind, readonly [LogRecord['level'], string]>> = {
  failed: ['error', 'Actor failed'],
  'failed-ending': ['error', 'Actor failed while stopping'],
  'hook-failed': ['error', 'Hook failed'],
  escalated: ['error', 'Failure escalated'],
  quarantined: ['error', 'Message quarantined'],
  stranded: ['error', 'Move could not finish'],
  'thread-lost': ['error', 'Thread lost'],
  'council-stopped': ['error', 'Council stopped'],
  'node-impaired': ['error', 'Node cannot serve'],
  'node-failed': ['error', 'Node needs a restart'],
  'node-recovered': ['info', 'Node can serve again'],
  'snapshot-failed': ['warn', 'Snapshot failed'],
  'node-expelled': ['warn', 'Node removed from the cluster'],
  'node-lost': ['warn', 'Node left or was lost'],
  'node-frozen': ['warn', 'Lease expired; actors are paused'],
  'certificate-ending': ['warn', 'Certificate renewal failed'],
  'file-unkept': ['warn', 'File could not be saved'],
  'node-thawed': ['info', 'Lease acquired; actors may run'],
  'node-joined': ['info', 'Node joined'],
  restarted: ['debug', 'Actor restarted'],
}

/** Calls `write` for each event at or above the level. It runs mid-transition, so it must not act on actors. */
export function followLog(
  { host }: Runtime,
  { node, level: threshold }: { readonly node: string; readonly level: LogLevel },
  write: (record: LogRecord) => void,
): void {
  if (threshold === 'silent') return
  host.events.follow((event) => {
    const { kind, subject, detail } = event
    const level = kind === 'log' ? (detail as Pick<LogRecord, 'level'>).level : logged[kind]?.[0]
    if (level === undefined || logLevels.indexOf(level) < logLevels.indexOf(threshold)) return
    write({
      level,
      time: Math.round(host.clock.wall()),
      node,
      path: subject.path,
      event: kind,
      ...describe(event),
      ...requestOf(event, host),
    })
  })
}

function requestOf(
  { kind, subject, detail }: LifecycleEvent,
  host: Runtime['host'],
): Pick<LogRecord, 'caller' | 'trace'> {
  const given =
    kind === 'log' ? (detail as { readonly metadata?: Readonly<Record<string, string>> }).metadata : undefined
  const handled = [contextMessage(), host.current].find((envelope) => envelope?.to === subject)
  const { caller, traceparent = '' } = given ?? handled?.call?.metadata ?? contextErrand()?.metadata ?? {}
  const trace = /^00-([\da-f]{32})-.*[13]$/.exec(traceparent)?.[1]
  return { ...(caller !== undefined && { caller }), ...(trace !== undefined && { trace }) }
}

function describe({ kind, detail }: LifecycleEvent): Pick<LogRecord, 'message' | 'details' | 'stack'> {
  if (kind === 'log') {
    const { message, details } = detail as { readonly message: unknown; readonly details?: unknown }
    return {
      message: textOf(message) + referenceNote(details),
      details: plain(details),
      stack: stackOf(details ?? message),
    }
  }
  const title = logged[kind]?.[1] ?? kind
  if (!Fault.is(detail)) return { message: title, details: plain(detail) }
  const { code, message, hint, cause } = detail
  return {
    message: textOf(`${title}: ${message}`) + referenceNote(detail),
    details: { code, hint },
    stack: stackOf(cause),
  }
}

function textOf(value: unknown): string {
  const text = typeof value === 'string' ? value : JSON.stringify(plain(value) ?? null)
  return text.slice(0, logTextMax).toWellFormed()
}

/** Finds the error in details such as `{ error }`, without running getters. */
function errorField(details: unknown): Error | undefined {
  return ['error', 'err', 'cause']
    .map((name): unknown => Object.getOwnPropertyDescriptor(details ?? {}, name)?.value)
    .find((field) => field instanceof Error)
}

function stackOf(value: unknown): string | undefined {
  try {
    const error = value instanceof Error ? value : errorField(value)
    // A fault's own stack shows only where Troupe has wrapped the error.
    const thrown = Fault.is(error) && error.cause instanceof Error ? error.cause : error
    return typeof thrown?.stack === 'string' ? textOf(shortStack(thrown.stack, logTextMax)) : undefined
  } catch {
    // Actors can throw proxies and objects whose getters throw.
    return undefined
  }
}
