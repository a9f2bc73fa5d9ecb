// Decides what an erasure leaves of a log entry.
import { nodeEventKinds } from '../../../runtime/cell/diagnostics/event-log.ts'
import { tenantOfPath } from '../../../runtime/contracts/tenant-key.ts'
import { lineInStack } from '../../../runtime/faults/stack-head.ts'
import type { LogRecord } from '../../platform/logging/log-record.ts'

export const erasedText = 'An erasure has removed this text, which may have quoted erased data'
const serverPath = 'http'

export interface LogEntry extends LogRecord {
  /** Where the error was thrown, such as `model.ts:41`. */
  readonly line?: string | undefined
}

export interface LogErasure {
  /** Empty for all entries. */
  readonly path: string
  readonly isSubtree: boolean
  /** Set if the path is a tenant's own entity, which stands for the whole tenant. */
  readonly tenant?: string
  readonly atMs: number
}

/** Undefined for a shared actor, and for a path that is no actor's. */
export type TenantAt = (path: string) => string | undefined

/** Undefined if the entry belongs to what is erased. One that may do so loses its text, and any other is returned as it is. */
export function afterErasure(entry: LogEntry, erasure: LogErasure, tenantAt: TenantAt): LogEntry | undefined {
  if (entry.time > erasure.atMs) return entry
  if (belongsTo(entry, erasure)) return undefined
  return mayQuote(entry, erasure, tenantAt) && !entry.message.startsWith(erasedText)
    ? withoutText(entry)
    : entry
}

/** The actor that has logged the entry, and those that its message quotes, as a run does with an entity's error. */
export function pathsOf({ path, message }: LogEntry): string[] {
  return [path, ...(message.match(/(?<=")[^\s"/]+\/[^\s"]+(?=")/g) ?? [])]
}

function belongsTo(entry: LogEntry, { path, isSubtree, tenant }: LogErasure): boolean {
  if (path === '' || entry.path === path) return true
  if (tenant !== undefined && pathsOf(entry).some((one) => one.includes('/') && tenantOfPath(one) === tenant))
    return true
  // A path without records may be a mere word, such as an entity type, which other entries quote for other reasons.
  if (!isSubtree) return false
  const text = `"${entry.path}" ${entry.message} ${JSON.stringify(entry.details)}`
  return text.includes(`"${path}"`) || text.includes(`"${path}/`)
}

/** A request can read any actor, and all shared code can handle a tenant's data. */
function mayQuote(entry: LogEntry, { isSubtree, tenant }: LogErasure, tenantAt: TenantAt): boolean {
  const { path, event, caller } = entry
  if (tenant !== undefined)
    return tenantAt(path) === undefined && !nodeEventKinds.some((kind) => kind === event)
  return isSubtree && (path === serverPath || (caller !== undefined && !path.includes('/')))
}

/** Keeps what an operator needs to find the bug: the reference that a user was given, the fault's code and the line. */
function withoutText(entry: LogEntry): LogEntry {
  const { path, message, details, stack, line } = entry
  const { code } = Object(details) as { readonly code?: unknown }
  return {
    ...entry,
    message: erasedText + (/ \(reference [\w-]+\)$/.exec(message)?.[0] ?? ''),
    details: path === serverPath && typeof code === 'string' ? { code } : undefined,
    stack: line === undefined ? undefined : stack?.split('\n').find((frame) => lineInStack(frame) === line),
  }
}
