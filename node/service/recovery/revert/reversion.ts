// One run of `revert`. It works out the state of every entity before it changes any.
import { revertName } from '../../../../runtime/protocol/system-messages.ts'
import { findSharedObjects } from '../../../../runtime/durable/state/shared-objects.ts'
import { removedFields, shapeOf } from '../../../../runtime/durable/state/state-fields.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { lookupRef } from '../../../../runtime/messaging/ref.ts'
import { retryOn } from '../../../../runtime/messaging/retry.ts'
import { replayTarget } from '../../../commands/built-in/journal/historical-state.ts'
import { blockedEntities, consistentPoints, crossingsOf } from './consistent-points.ts'
import { differencesOf } from './differences.ts'
import { traceOf } from './entity-trace.ts'
import type { RevertRequest } from '../../../../runtime/durable/state/revert.ts'
import type { Node } from '../../../node.ts'
import type { Crossing, TracedEntity } from './consistent-points.ts'
import type { History, PastStates } from './past-states.ts'

const entitiesAtOnce = 32
const differencesListed = 20
const askTimeoutMs = 30_000

interface Change {
  readonly request: RevertRequest
  readonly differences: readonly string[]
}

export interface ReversionDeps {
  readonly node: Node
  readonly states: PastStates
  /** The operator's id. */
  readonly by: string
  readonly signal: AbortSignal
  progress(done: number, all: number): void
}

export class Reversion {
  /** By path. An entity is in at most one of the two. */
  readonly changes: Map<string, Change> = new Map()
  readonly failures: Map<string, Fault> = new Map()
  readonly #deps: ReversionDeps
  /** Each entity's last record when the planning began. */
  readonly #knownSeqs = new Map<string, number>()

  constructor(deps: ReversionDeps) {
    this.#deps = deps
  }

  /** Changes nothing. `unexamined` counts the entities whose later records are gone, and so may hide crossings. */
  async plan(paths: readonly string[]): Promise<{ crossings: Crossing[]; unexamined: number }> {
    const { states, signal } = this.#deps
    const knownSeqs = this.#knownSeqs
    await this.#forEach(paths, signal, async (path) => void knownSeqs.set(path, await states.lastSeq(path)))
    const selected = new Map<string, TracedEntity>()
    const shortened = new Set<string>()
    await this.#forEach(paths, signal, async (path) => {
      const knownSeq = knownSeqs.get(path) ?? 0
      if (knownSeq === 0) throw stateUnknown(path, 'it has no records')
      const history = await this.#history(path)
      await this.#compare(path, history, history.seq)
      selected.set(path, this.#trace(path, history, knownSeq))
      if ((history.records.at(-1)?.seq ?? 0) < knownSeq) shortened.add(path)
    })
    const entities = paths.flatMap((path) => selected.get(path) ?? [])
    const points = consistentPoints([...entities, ...(await this.#outsideDeciders(entities, new Set(paths)))])
    const moved = entities.filter(({ path, seq }) => points.get(path) !== seq).map(({ path }) => path)
    await this.#forEach(moved, signal, async (path) =>
      this.#compare(path, await this.#history(path), points.get(path) ?? 0),
    )
    for (const [path, cause] of blockedEntities(entities, points, this.failures.keys()))
      this.#fail(path, stateUnknown(path, `transactions tie it to "${cause}"; --except ${cause} splits them`))
    const reverted = entities.filter(({ path }) => !this.failures.has(path))
    return { crossings: [...crossingsOf(reverted, points)], unexamined: shortened.size }
  }

  /** It cannot be cancelled once it has begun, because stopping half way would split transactions. */
  async apply(): Promise<void> {
    const { host } = this.#deps.node.runtime
    if (this.changes.size === 0) return
    await this.#requireNoTransactions('nothing was changed')
    this.#deps.signal.throwIfAborted()
    const overwritten = new Set<string>()
    await this.#forEach([...this.changes.keys()], undefined, async (path) => {
      const request = this.changes.get(path)?.request
      const seq = await retryOn(
        host.clock,
        () => lookupRef(host, path).ask(revertName, request, { timeoutMs: askTimeoutMs }),
        {},
      )
      if (seq !== (this.#knownSeqs.get(path) ?? 0) + 1) overwritten.add(path)
    })
    if (overwritten.size > 0)
      await this.#requireNoTransactions('the states are written, but it may be undone on one side only')
  }

  /** The states are written one by one, so a transaction that runs meanwhile could stay in only some of its entities. */
  async #requireNoTransactions(consequence: string): Promise<void> {
    if (this.#knownSeqs.size === 1) return
    const busy: string[] = []
    const known = [...this.#knownSeqs].filter(([path]) => !this.failures.has(path))
    while (known.length > 0 && busy.length === 0)
      await Promise.all(
        known.splice(0, entitiesAtOnce).map(async ([path, seq]) => {
          if (await this.#deps.states.hasTransactionAfter(path, seq)) busy.push(path)
        }),
      )
    if (busy.length === 0) return
    throw new Fault(
      'journal-conflict',
      `Cannot revert while a transaction changes "${busy[0]}": ${consequence}`,
      {
        hint: 'Pause the input, and repeat the command with the same exact time.',
      },
    )
  }

  /** Two selected entities may know of each other only through a decider that is not selected. It is only read. */
  async #outsideDeciders(
    entities: readonly TracedEntity[],
    selection: ReadonlySet<string>,
  ): Promise<TracedEntity[]> {
    if (selection.size === 1) return []
    // A transaction that spans the time is the entity's first after it, because it holds the entity's lock.
    const deciders = entities.flatMap(({ parts, seq }) => {
      const next = parts.find((part) => part.seq > seq)
      return next === undefined || next.outcome === 'decided' ? [] : next.others
    })
    const traced: TracedEntity[] = []
    for (const path of new Set(deciders).difference(selection)) {
      const history = await this.#deps.states.history(path)
      if (history !== undefined) traced.push(this.#trace(path, history, 0))
    }
    return traced
  }

  #trace(path: string, { records, seq, reach }: History, knownSeq: number): TracedEntity {
    const lacksStart = (records[0]?.seq ?? 1) > 1
    return { ...traceOf(this.#deps.states.codec, records), path, seq, reach, knownSeq, lacksStart }
  }

  async #history(path: string): Promise<History> {
    const { states } = this.#deps
    const history = await states.history(path)
    if (history !== undefined) return history
    if (states.isBeforeBackup)
      throw stateUnknown(path, "that state is no longer kept, and the time is before the backup's oldest cut")
    const nearest = await states.nearestTime(path)
    const offer = nearest === undefined ? '' : `; the backup has that of ${nearest}`
    throw stateUnknown(path, `that state is no longer kept${offer}`)
  }

  async #compare(path: string, history: History, seq: number): Promise<void> {
    const { node, states } = this.#deps
    const actor = replayTarget(node, path, undefined, `revert "${path}"`)
    const data = await states.stateAt(actor, history, seq)
    const differences = differencesOf('state', await states.current(actor), data)
      .take(differencesListed)
      .toArray()
    // A message alone would split shared objects, and the entity would take a deleted field for a new one.
    const state = {
      version: actor.definition.version,
      data,
      shared: findSharedObjects(data) ?? [],
      removed: removedFields(data, shapeOf(actor.fresh())),
    }
    const request = { state, to: { seq }, by: this.#deps.by }
    if (differences.length === 0) this.changes.delete(path)
    else this.changes.set(path, { request, differences })
  }

  /** Skips the entities that have failed, and adds those for which the work throws a fault. */
  async #forEach(
    paths: readonly string[],
    signal: AbortSignal | undefined,
    work: (path: string) => Promise<void>,
  ): Promise<void> {
    const attempt = async (path: string): Promise<void> => {
      try {
        if (!this.failures.has(path)) await work(path)
      } catch (error) {
        if (!Fault.is(error)) throw error
        this.#fail(path, error)
      }
    }
    for (let done = 0; done < paths.length; done += entitiesAtOnce) {
      signal?.throwIfAborted()
      this.#deps.progress(done, paths.length)
      await Promise.all(paths.slice(done, done + entitiesAtOnce).map(attempt))
    }
  }

  #fail(path: string, fault: Fault): void {
    this.changes.delete(path)
    this.failures.set(path, fault)
  }
}

function stateUnknown(path: string, reason: string): Fault {
  return new Fault('record-unknown', `Cannot revert "${path}": ${reason}`, {
    hint: 'Without events, only the last state is stored. --history-keep or --backup keeps earlier ones, unless they are erased.',
  })
}
