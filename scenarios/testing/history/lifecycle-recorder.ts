// Records the actor lifecycle history of a runtime.
import { Cell } from '../../../runtime/cell/cell.ts'
import { closed, unready } from '../../../runtime/cell/cell-flags.ts'
import { STOPPED } from '../../../runtime/protocol/exit.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { directiveFor } from '../../../supervisors/directive.ts'
import { restarts } from '../../../supervisors/restart-type.ts'
import { supervisionSpec } from '../../../supervisors/supervision-spec.ts'
import type { Exit } from '../../../runtime/protocol/exit.ts'
import type { Halted, LifecycleEvent } from '../../../runtime/cell/diagnostics/event-log.ts'
import type { Runtime } from '../../../runtime/runtime.ts'
import type { ActorId, LifecycleEntry, LifecycleHistory } from './lifecycle-history.ts'

export class LifecycleRecorder {
  readonly #history: LifecycleEntry[] = []
  readonly #ids = new Map<Cell, ActorId>()
  #lastId = 0
  readonly #wrote: (event: LifecycleEntry) => void

  /** Ignores existing actors and actors that migrate in. @param wrote called for each event */
  constructor(runtime: Runtime, wrote: (event: LifecycleEntry) => void = () => {}) {
    this.#wrote = wrote
    this.#ids.set(runtime.guardian, 0)
    runtime.host.events.follow((event) => this.#write(event))
  }

  get history(): LifecycleHistory {
    return this.#history
  }

  #write(event: LifecycleEvent): void {
    const { subject, atMs } = event
    // Skip the guardian, which is never spawned.
    if (!(subject instanceof Cell) || subject.parent === undefined) return
    // Each entity activation counts as a new actor.
    const isNew = event.kind === 'spawned' || event.kind === 'activated'
    if (!this.#ids.has(isNew ? subject.parent : subject)) return
    // An entity that gets a message while it passivates starts again in the same cell.
    if (isNew) this.#ids.delete(subject)
    const goesDown = event.kind === 'failed' || event.kind === 'halted'
    const unstarted = goesDown ? this.#unstartedChildren(subject.parent) : []
    const base = { id: this.#idOf(subject), atMs, ...(unstarted.length > 0 && { unstarted }) }
    const line = lineOf(event, base) ?? this.#lineOf(event, subject, base)
    if (line === undefined) return
    this.#history.push(line)
    this.#wrote(line)
  }

  #lineOf(event: LifecycleEvent, cell: Cell, base: Base): LifecycleEntry | undefined {
    if (event.kind === 'spawned' || event.kind === 'activated') return this.#spawned(cell, base)
    return event.kind === 'failed' ? failed(event, cell, base) : undefined
  }

  #spawned(cell: Cell, base: Base): LifecycleEntry | undefined {
    if (cell.parent === undefined) return undefined
    const supervision = supervisionSpec(cell.definition.spec.supervision)
    const parent = this.#idOf(cell.parent)
    return {
      type: 'spawned',
      ...base,
      parent,
      path: cell.path,
      child: cell.spec,
      supervision,
      ...(cell.parent.definition.pool !== undefined && { isPoolWorker: true }),
    }
  }

  #unstartedChildren(parent: Cell): ActorId[] {
    if ((parent.flags & unready) === 0) return []
    return parent.children().flatMap((child) => (child.incarnation === 0 ? (this.#ids.get(child) ?? []) : []))
  }

  #idOf(cell: Cell): ActorId {
    let id = this.#ids.get(cell)
    if (id === undefined) this.#ids.set(cell, (id = ++this.#lastId))
    return id
  }
}

interface Base {
  readonly id: ActorId
  readonly atMs: number
}

/** These faults wrap the original error; supervision rules match the cause. */
const wrapped: ReadonlySet<string> = new Set(['handler-failed', 'start-failed', 'hook-failed'])

function failed({ detail }: LifecycleEvent, cell: Cell, base: Base): LifecycleEntry {
  const rules = supervisionSpec(cell.parent?.definition.spec.supervision).directives
  const error = Fault.is(detail) && wrapped.has(detail.code) && 'cause' in detail ? detail.cause : detail
  const isStopping = (cell.flags & closed) !== 0 && !restarts(cell.spec.restart, STOPPED)
  return {
    type: 'failed',
    ...base,
    directive: directiveFor(rules, error),
    isLast: cell.isStopOrdered || isStopping,
    ...(cell.definition.hasOutputGate &&
      Fault.is(detail) &&
      /^journal-(full|busy)$/.test(detail.code) && { isRefusedWrite: true }),
  }
}

function lineOf({ kind, detail }: LifecycleEvent, base: Base): LifecycleEntry | undefined {
  switch (kind) {
    case 'started':
    case 'restarted':
      return { type: kind, ...base }
    case 'halted': {
      const { by, exit } = detail as Halted
      return { type: kind, ...base, by, cause: exit.cause }
    }
    case 'backoff':
      return { type: kind, ...base, attempt: (detail as { attempt: number }).attempt }
    case 'escalated':
      return { type: kind, ...base, code: Fault.is(detail) ? detail.code : '' }
    case 'passivated':
      return { type: 'ended', ...base, cause: 'stopped' }
    case 'stopped':
    case 'killed':
      return { type: 'ended', ...base, cause: (detail as Exit).cause }
    case 'spawned':
    case 'failed':
    case 'failed-ending':
    case 'suspended':
    case 'resumed':
    case 'moved-away':
    case 'moved-here':
    case 'stranded':
    case 'activated':
    case 'thread-lost':
    case 'quarantined':
    case 'hook-failed':
    case 'node-joined':
    case 'node-lost':
    case 'node-frozen':
    case 'node-thawed':
    case 'node-expelled':
    case 'council-stopped':
    case 'node-impaired':
    case 'node-recovered':
    case 'node-failed':
    case 'certificate-ending':
    case 'file-unkept':
    case 'snapshot-failed':
    case 'log':
      return undefined
  }
}
