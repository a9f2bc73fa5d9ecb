// A node's recent log entries, and its errors grouped by the line that threw, within a fixed size.
import { pathToFileURL } from 'node:url'
import { BoundedMap } from '../../../runtime/base/bounded-map.ts'
import { lineInStack, shortStack } from '../../../runtime/faults/stack-head.ts'
import { logLevels } from '../../platform/logging/log-record.ts'
import { afterErasure } from './log-erasure.ts'
import type { LogEntry, LogErasure, TenantAt } from './log-erasure.ts'
import type { LogRecord } from '../../platform/logging/log-record.ts'

/** Bytes of log entries that a node keeps of each level for the inspector. The oldest are dropped. */
export const keptLogBytesMax = 524_288
/** Groups of errors that a node keeps. The one that occurred longest ago is dropped. */
export const errorGroupsMax = 200
/** How long a node keeps a log entry or a group of errors. */
export const keptLogMsMax = 604_800_000
/** Erasures that a node remembers for the logs of absent nodes. Such a node drops all entries from before an older one. */
export const logErasuresMax = 1_000
export const listedEntries = 200
const keptTextLength = 2_000
const workingDirectory = pathToFileURL('./').pathname

export interface ErrorGroup {
  readonly line: string
  /** The file's folder below the working directory, such as `cart/`. It tells files of the same name apart. */
  readonly folder?: string
  readonly count: number
  readonly firstMs: number
  readonly firstRelease: string
  readonly lastMs: number
  /** Null once it has been erased. */
  readonly last: LogEntry | null
}

export interface LogFilter {
  /** An actor with its descendants, or an entity type. */
  readonly path?: string | undefined
  readonly caller?: string | undefined
  readonly trace?: string | undefined
  readonly line?: string | undefined
  readonly search?: string | undefined
  readonly level?: LogRecord['level'] | undefined
}

export interface LogPage {
  /** The newest first. */
  readonly entries: readonly LogEntry[]
  readonly groups: readonly ErrorGroup[]
}

export interface SavedLog extends LogPage {
  readonly version: 1
  readonly erasures: readonly LogErasure[]
}

interface Level {
  bytes: number
  /** With their sizes, the oldest first. */
  readonly entries: Map<LogEntry, number>
}

export class LogStore {
  /** Rises with each change. */
  revision = 0
  erasures: readonly LogErasure[] = []
  /** Each level has its own room, so that a stream of `info` entries does not push out the errors. */
  readonly #levels = new Map<string, Level>()
  /** The one that occurred longest ago first. */
  readonly #groups = new BoundedMap<string, ErrorGroup>(errorGroupsMax)
  readonly #tenantAt: TenantAt

  constructor(saved?: SavedLog, tenantAt: TenantAt = () => undefined) {
    this.#tenantAt = tenantAt
    for (const entry of saved?.entries ?? []) this.#keep(entry)
    for (const group of saved?.groups ?? []) this.#groups.set(groupKey(group), group)
    this.erasures = [...(saved?.erasures ?? [])]
  }

  add(record: LogRecord, release: () => string): void {
    let entry: LogEntry | undefined = entryOf(record)
    // A worker's entry can arrive after an erasure that covers it.
    for (const erasure of this.erasures) entry &&= afterErasure(entry, erasure, this.#tenantAt)
    if (entry === undefined) return
    this.#keep(entry)
    this.revision++
    const { line, time } = entry
    if (line === undefined) return
    const folder = folderOf(entry)
    const key = groupKey({ folder, line })
    const { count = 0, firstMs = time, firstRelease = release() } = this.#groups.get(key) ?? {}
    this.#groups.refresh(key, {
      line,
      folder,
      count: count + 1,
      firstMs,
      firstRelease,
      lastMs: time,
      last: entry,
    })
  }

  read(filter: LogFilter): LogPage {
    const entries = this.#entries().filter((entry) => matches(entry, filter))
    const lines = new Set(entries.map(groupKeyOf))
    const isFiltered = [filter.path, filter.caller, filter.trace, filter.search, filter.line].some(Boolean)
    return {
      entries: entries
        .toReversed()
        .toSorted((a, b) => b.time - a.time)
        .slice(0, listedEntries),
      groups: [...this.#groups.values()].filter(
        (group) =>
          !isFiltered || lines.has(groupKey(group)) || (group.last !== null && matches(group.last, filter)),
      ),
    }
  }

  /** Removes the entries of an actor or a tenant, and the text of those that may quote it. @returns whether there were any */
  erase(erasure: LogErasure): boolean {
    const { path, isSubtree, atMs } = erasure
    const covers = (known: LogErasure): boolean =>
      known.atMs >= atMs && (known.path === '' || (known.path === path && known.isSubtree === isSubtree))
    if (this.erasures.some(covers)) return false
    const [first, second, ...later] = (this.erasures = [...this.erasures, erasure].toSorted(
      (a, b) => a.atMs - b.atMs,
    ))
    if (first !== undefined && second !== undefined && this.erasures.length > logErasuresMax)
      this.erasures = [{ ...second, path: '' }, ...later]
    this.revision++
    return this.#rewrite((entry) => afterErasure(entry, erasure, this.#tenantAt))
  }

  expire(nowMs: number): void {
    const oldestMs = nowMs - keptLogMsMax
    const kept = this.erasures.length + this.#groups.size
    this.erasures = this.erasures.filter(({ atMs }) => atMs >= oldestMs)
    for (const [key, { lastMs }] of this.#groups) if (lastMs < oldestMs) this.#groups.delete(key)
    if (
      this.#rewrite((entry) => (entry.time < oldestMs ? undefined : entry)) ||
      this.erasures.length + this.#groups.size < kept
    )
      this.revision++
  }

  toJSON(): SavedLog {
    return {
      version: 1,
      entries: this.#entries(),
      groups: [...this.#groups.values()],
      erasures: this.erasures,
    }
  }

  #entries(): LogEntry[] {
    return this.#levels
      .values()
      .flatMap(({ entries }) => entries.keys())
      .toArray()
  }

  #keep(entry: LogEntry): void {
    const level = this.#levels.get(entry.level) ?? { bytes: 0, entries: new Map<LogEntry, number>() }
    this.#levels.set(entry.level, level)
    const bytes = Buffer.byteLength(JSON.stringify(entry))
    level.entries.set(entry, bytes)
    level.bytes += bytes
    for (const oldest of level.entries.keys()) {
      if (level.bytes <= keptLogBytesMax) break
      drop(level, oldest)
    }
  }

  /** Removes the entries that `change` turns into undefined, and the groups that had no others. @returns whether there were any */
  #rewrite(change: (entry: LogEntry) => LogEntry | undefined): boolean {
    const entries = this.#entries()
    const changed = entries.map(change)
    if (changed.some((entry, index) => entry !== entries[index])) {
      this.#levels.clear()
      for (const entry of changed) if (entry !== undefined) this.#keep(entry)
    }
    const removed = Map.groupBy(
      entries.filter((_, index) => changed[index] === undefined),
      groupKeyOf,
    )
    let hasRemoved = removed.size > 0
    for (const [key, group] of this.#groups) {
      const last = group.last && (change(group.last) ?? null)
      if (removed.get(key)?.length === group.count) this.#groups.delete(key)
      else if (last !== group.last) this.#groups.set(key, { ...group, last })
      hasRemoved ||= last === null && group.last !== null
    }
    return hasRemoved
  }
}

export function groupKey({ folder = '', line }: Pick<ErrorGroup, 'folder' | 'line'>): string {
  return folder + line
}

function groupKeyOf(entry: LogEntry): string {
  return groupKey({ folder: folderOf(entry), line: entry.line ?? '' })
}

/** The folder is relative, so that a group continues when a release is installed in another directory. */
function folderOf({ stack = '', line }: LogEntry): string {
  if (line === undefined) return ''
  const frame = stack.split('\n').find((one) => lineInStack(one) === line) ?? ''
  const start = frame.indexOf(workingDirectory)
  return start === -1 ? '' : frame.slice(start + workingDirectory.length, frame.lastIndexOf('/') + 1)
}

function drop(level: Level, entry: LogEntry): void {
  level.bytes -= level.entries.get(entry) ?? 0
  level.entries.delete(entry)
}

function entryOf(record: LogRecord): LogEntry {
  // The HTTP server logs a stack among the details.
  const { stack: inDetails, ...others } = Object(record.details) as Record<string, string | undefined>
  const isMoved = record.stack === undefined && typeof inDetails === 'string'
  const stack = isMoved ? inDetails : record.stack
  const details = isMoved ? (others as LogRecord['details']) : record.details
  // The entity or view has logged the same error, which must count once.
  const isRepeat = isMoved && /^(handler|view|step)-failed$/.test(others['code'] ?? '')
  const detailsText = JSON.stringify(details ?? null)
  return {
    ...record,
    message: cut(record.message),
    details: detailsText.length > keptTextLength ? cut(detailsText) : details,
    stack: stack === undefined ? undefined : shortStack(stack, keptTextLength),
    line: record.level === 'error' && !isRepeat && stack !== undefined ? lineInStack(stack) : undefined,
  }
}

function cut(text: string): string {
  return text.length > keptTextLength ? `${text.slice(0, keptTextLength).toWellFormed()}…` : text
}

function matches(entry: LogEntry, filter: LogFilter): boolean {
  const { path, search, level = 'debug' } = filter
  return (
    logLevels.indexOf(entry.level) >= logLevels.indexOf(level) &&
    (['caller', 'trace', 'line'] as const).every(
      (key) => filter[key] === undefined || filter[key] === entry[key],
    ) &&
    (path === undefined || `${entry.path}/`.startsWith(`${path}/`)) &&
    (search === undefined ||
      `${entry.message} ${JSON.stringify(entry.details ?? '')}`.toLowerCase().includes(search.toLowerCase()))
  )
}
