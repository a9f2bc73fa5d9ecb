// Selects a range of the actors in each thread of a node. Only the selected actors are described.
import { actorSortKeys } from './statistics.ts'
import { actorStatuses, describe, statusOf } from '../../../../runtime/cell/diagnostics/inspect.ts'
import { choice, count, option, optionOr, repeated, text } from '../../framework/parameters.ts'
import { gather } from '../../framework/dispatch/gather.ts'
import { inputOf } from '../../framework/input.ts'
import { listedDefault, listedMax } from '../../framework/scan.ts'
import { readablePath } from '../../framework/format/readable-path.ts'
import { tallyOf } from '../../../../runtime/cell/diagnostics/accounting.ts'
import { threadTimeoutMs } from './node-query.ts'
import type { ActorQuery, ActorStatistics } from './statistics.ts'
import type { AnySignature } from '../../framework/signature.ts'
import type { Cell } from '../../../../runtime/cell/cell.ts'
import type { Gathered } from '../../framework/dispatch/gather.ts'
import type { NodeQuery } from './node-query.ts'
import type { Probe } from '../../framework/dispatch/probe.ts'
import type { Runtime } from '../../../../runtime/runtime.ts'

export interface Scan extends ActorQuery {
  readonly offset: number
  readonly limit: number
  /** Only the actor at this path. */
  readonly path?: string | undefined
  /** Only the thread with this `ScanResult.source`. */
  readonly source?: number | undefined
}

type Row = Omit<ActorStatistics, 'node' | 'thread'>

export interface ScanResult {
  readonly source: number
  readonly rows: readonly Row[]
  readonly total: number
}

const signature: AnySignature = {
  name: 'actors',
  summary: 'List actors with their statistics.',
  risk: 'medium',
  role: 'view',
  examples: [],
  parameters: {
    node: option(text('node name')),
    path: option(text('exact path')),
    under: option(text('path prefix')),
    definition: option(text('definition name')),
    search: option(text('part of a path')),
    collapsed: repeated(text('path')),
    hiddenRoots: repeated(text('definition name')),
    status: option(choice('status', actorStatuses)),
    sort: option(choice('sort key', actorSortKeys)),
    source: option(count('thread', { min: 0, max: Number.MAX_SAFE_INTEGER })),
    offset: optionOr(count('rows to skip', { min: 0, max: Number.MAX_SAFE_INTEGER }), 0),
    limit: optionOr(count('rows', { min: 0, max: listedMax }), listedDefault),
  },
}

/** @throws {Fault} `argument-invalid` `option-unknown` */
export function parseScan(input: unknown): Scan {
  return inputOf(signature, Object(input) as Record<string, unknown>) as unknown as Scan
}

export const actorsProbe: Probe<Scan, ScanResult> = {
  name: 'thread-actors',
  run({ runtime }, scan) {
    const { sort, offset, limit } = scan
    const source = runtime.host.keyBase
    if ((scan.source ?? source) !== source) return { source, rows: [], total: 0 }
    const cells = matchingCells(runtime, scan)
    if (sort !== undefined) {
      const keyOf = (cell: Cell): number =>
        sort === 'restarts' ? (cell.extrasIfAny?.restarts ?? 0) : cell[sort]
      cells.sort((a, b) => keyOf(b) - keyOf(a))
    }
    return { source, rows: cells.slice(offset, offset + limit).map(rowOf), total: cells.length }
  },
}

export const nodeActors: NodeQuery<Gathered<ScanResult>> = {
  name: 'node-actors',
  run: (node, input, signal) =>
    gather(node, actorsProbe, { input: parseScan(input), signal, ms: threadTimeoutMs }),
}

function matchingCells(runtime: Runtime, scan: Scan): Cell[] {
  if (scan.path !== undefined) return [runtime.cellAt(scan.path)].filter((cell) => cell !== undefined)
  const { under, definition, status } = scan
  const search = scan.search === undefined ? undefined : readablePath(scan.search).toLowerCase()
  const collapsed = new Set(scan.collapsed)
  const hiddenRoots = new Set(scan.hiddenRoots)
  const matches = (cell: Cell): boolean =>
    (definition === undefined || cell.definition.name === definition) &&
    (status === undefined || statusOf(cell) === status) &&
    (under === undefined || `${cell.path}/`.startsWith(`${under}/`)) &&
    (search === undefined ||
      readablePath(cell.path).toLowerCase().includes(search) ||
      cell.definition.name.toLowerCase().includes(search))
  const cells: Cell[] = []
  const visit = (parent: Cell): void => {
    for (let cell = parent.firstChild; cell !== undefined; cell = cell.next) {
      if (parent === runtime.guardian && hiddenRoots.has(cell.definition.name)) continue
      if (matches(cell)) cells.push(cell)
      if (cell.firstChild !== undefined && !collapsed.has(cell.path)) visit(cell)
    }
  }
  visit(runtime.guardian)
  return cells
}

export function rowOf(cell: Cell): Row {
  let root = cell
  let depth = 0
  for (; root.parent?.parent !== undefined; depth++) root = root.parent
  const fault = cell.extrasIfAny?.lastFault
  return {
    ...describe(cell),
    root: root.path,
    depth,
    failed: tallyOf(cell).failed,
    lastFault: fault === undefined ? null : { code: fault.code, message: fault.message.slice(0, 300) },
  }
}
