// One run of a node's SQL engine, with its copies of entity types. It ends with the engine.
//
// Statements go in rounds. A round catches up the types of all waiting statements until it has seen every transaction
// whole, sends the changed rows, and then starts those statements. The engine keeps that order, and only a round or a
// load changes a table. So a statement sees each write that was acknowledged before it began, and no half transaction.
import { payloadDigest } from '../../../runtime/durable/keys/digest.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { invariant } from '../../../runtime/base/invariant.ts'
import { expired, within } from '../../../runtime/time/timeout.ts'
import { readWhole } from '../changes/whole-transactions.ts'
import { sqlInvalid } from './engine/engine-client.ts'
import { ResultCache } from './result-cache.ts'
import { sqlReadMsMax } from './sql-limits.ts'
import { TypeCopy } from './type-copy.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { WholeDeps } from '../changes/whole-transactions.ts'
import type { EngineClient } from './engine/engine-client.ts'
import type { Parsed, RunRequest, SqlResult } from './engine/protocol.ts'
import type { CopyDeps } from './type-copy.ts'

const parsedTextsMost = 1_000
/** A longer load is logged. */
const quietLoadMs = 2_000

export interface SessionDeps extends WholeDeps, CopyDeps {
  /** The copy of this type has ended the engine. */
  loadFailed(type: string, fault: Fault): void
  /** Whether this caller has several statements that wait or run. */
  hasQueue(caller: string): boolean
}

/** Undefined if it only wanted the catch-up. */
type Started = { readonly result: Promise<SqlResult> } | undefined

interface Waiting extends PromiseWithResolvers<Started> {
  readonly copies: readonly TypeCopy[]
  /** Undefined if it only wants the catch-up. */
  readonly request: RunRequest | undefined
}

export class SqlSession {
  readonly engine: EngineClient
  readonly #deps: SessionDeps
  readonly #copies = new Map<string, TypeCopy>()
  readonly #loads = new Map<TypeCopy, Promise<void>>()
  #waiting: Waiting[] = []
  #isInRound = false
  /** The versions of some copies that were last found whole together, by the names of their types. */
  readonly #whole = new Map<string, string>()
  readonly #parsed = new Map<string, Promise<Parsed>>()
  readonly #cache = new ResultCache()

  constructor(engine: EngineClient, deps: SessionDeps) {
    this.engine = engine
    this.#deps = deps
  }

  /** Undefined if it has no copy of the type. */
  definitionOf(type: string): ActorDefinition | undefined {
    return this.#copies.get(type)?.definition
  }

  /** @throws {Fault} `query-invalid` */
  parse(text: string): Promise<Parsed> {
    const parsed = this.#parsed.get(text) ?? this.engine.call('parse', text)
    if (this.#parsed.size >= parsedTextsMost) this.#parsed.clear()
    this.#parsed.set(text, parsed)
    return parsed
  }

  get definitions(): ActorDefinition[] {
    return Array.from(this.#copies.values(), ({ definition }) => definition)
  }

  /** Other callers may share the result, so copy it before it is changed. @throws {Fault} `index-incomplete` `query-timeout` `query-invalid` `query-too-large` */
  async run(
    definitions: readonly ActorDefinition[],
    request: RunRequest,
    waitMs: number,
    signal: AbortSignal | undefined,
  ): Promise<SqlResult> {
    const { clock } = this.#deps.host
    const copies = definitions.map((definition) => this.#copyOf(definition))
    const loading = copies.filter(({ isLoaded }) => !isLoaded)
    const loads = Promise.all(loading.map((copy) => this.#load(copy)))
    if (loading.length > 0 && (await within(clock, { ms: waitMs }, loads)) === expired) {
      const loadedCount = loading.reduce((sum, copy) => sum + copy.loadedCount, 0)
      throw new Fault(
        'index-incomplete',
        `Cannot run SQL: the tables of ${namesOf(loading)} are being loaded, and have ${loadedCount} entities so far`,
        { hint: 'Retry. The load goes on.', details: { loadedCount } },
      )
    }
    const started = await this.#join(copies, request)
    invariant(started !== undefined, 'A round did not start a statement')
    const cancel = (): void => void this.engine.call('cancel', request.number).catch(() => undefined)
    if (signal?.aborted === true) cancel()
    signal?.addEventListener('abort', cancel)
    return await started.result.finally(() => signal?.removeEventListener('abort', cancel))
  }

  /** `refresh` then loads the type. */
  add(definition: ActorDefinition): void {
    this.#copyOf(definition)
  }

  /** Completes the copies, and keeps unused ones current, so that erased entities leave them. */
  async refresh(): Promise<void> {
    for (const copy of this.#copies.values()) {
      await (copy.isLoaded ? this.#join([copy], undefined) : this.#load(copy))
      await copy.removeRemains()
    }
  }

  /** Deletes the rows and results that an erasure has left. `refresh` later frees their memory. */
  async erased(type: string): Promise<void> {
    this.#cache.dropType(type)
    const copy = this.#copies.get(type)
    if (copy?.isLoaded === true) await this.#join([copy], undefined)
  }

  /** The entities that each unfinished load has read so far, by type. */
  get progress(): [type: string, loadedCount: number][] {
    return Array.from(this.#loads.keys(), ({ definition, loadedCount }) => [definition.name, loadedCount])
  }

  close(): void {
    this.engine.close()
    this.#cache.close()
  }

  #copyOf(definition: ActorDefinition): TypeCopy {
    const copy = this.#copies.get(definition.name) ?? new TypeCopy(definition, this.engine, this.#deps)
    this.#copies.set(definition.name, copy)
    return copy
  }

  #load(copy: TypeCopy): Promise<void> {
    const load = this.#loads.get(copy) ?? this.#fill(copy).finally(() => this.#loads.delete(copy))
    this.#loads.set(copy, load)
    return load
  }

  async #fill(copy: TypeCopy): Promise<void> {
    const { clock, events, name: path } = this.#deps.host
    const [{ name }, startMs] = [copy.definition, clock.now()]
    const notice = clock.alarm(startMs + quietLoadMs, () =>
      events.log('info', { path }, `SQL on "${name}" waits until its entities are loaded`),
    )
    try {
      await copy.load()
    } catch (error) {
      if (Fault.is(error) && error.code === 'query-too-large') this.#deps.loadFailed(name, error)
      throw error
    } finally {
      notice.cancel()
    }
    const tookMs = clock.now() - startMs
    if (tookMs >= quietLoadMs)
      events.log('info', { path }, `Loaded "${name}" for SQL in ${Math.round(tookMs / 1_000)} s`)
  }

  #join(copies: readonly TypeCopy[], request: RunRequest | undefined): Promise<Started> {
    const waiting = { ...Promise.withResolvers<Started>(), copies, request }
    this.#waiting.push(waiting)
    if (!this.#isInRound) void this.#runRounds()
    return waiting.promise
  }

  /** Statements with the same types share a round, so that a transaction in doubt delays others but never fails them. */
  async #runRounds(): Promise<void> {
    this.#isInRound = true
    while (this.#waiting.length > 0) {
      const copies = this.#waiting[0]?.copies ?? []
      const first = this.#waitingFor(copies)
      const round = await this.#runRound(copies).catch((error: unknown) => {
        for (const { reject } of first) reject(error)
        return first
      })
      this.#waiting = this.#waiting.filter((one) => !round.has(one))
    }
    this.#isInRound = false
  }

  #waitingFor(copies: readonly TypeCopy[]): ReadonlySet<Waiting> {
    const names = namesOf(copies)
    return new Set(this.#waiting.filter((one) => namesOf(one.copies) === names))
  }

  /** @returns those that it has served: all that were waiting when its last catch-up began */
  async #runRound(copies: readonly TypeCopy[]): Promise<ReadonlySet<Waiting>> {
    let round: ReadonlySet<Waiting> = new Set()
    const catchUp = async (): Promise<ReadonlyMap<string, string>> => {
      round = this.#waitingFor(copies)
      const outcomes = await Promise.allSettled(copies.map((copy) => copy.catchUp()))
      for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason
      return new Map(copies.flatMap(({ prepared }) => [...prepared]))
    }
    const [names, before] = [namesOf(copies), copies.map(({ version }) => version)]
    const prepared = await catchUp()
    const isKnownWhole = prepared.size === 0 && this.#whole.get(names) === versionsOf(copies)
    if (copies.length > 0 && !isKnownWhole && round.values().some(({ request }) => request !== undefined)) {
      await readWhole(
        this.#deps,
        copies.map(({ definition }) => definition.name),
        catchUp,
        sqlReadMsMax,
      )
      this.#whole.set(names, versionsOf(copies))
    }
    for (const [at, { definition, version }] of copies.entries())
      if (version !== before[at]) this.#cache.dropType(definition.name)
    await Promise.all(copies.map((copy) => copy.flush()))
    for (const { request, resolve } of round) resolve(request && { result: this.#start(copies, request) })
    return round
  }

  async #start(copies: readonly TypeCopy[], request: RunRequest): Promise<SqlResult> {
    const { scope } = request
    const [path, problem] = copies.flatMap((copy) => copy.firstProblems(scope))[0] ?? []
    if (problem?.code === 'definition-differs')
      throw new Fault('definition-differs', `Cannot run SQL: ${problem.message}`, {
        hint: 'Ask a node with the release that wrote the entity, or deploy that release.',
      })
    if (problem !== undefined)
      throw sqlInvalid(
        `"${path}" has no rows: ${problem.message}`,
        'Repair or erase that entity, or give the field another kind in "columns".',
      )
    const { asker } = request
    if (asker.kind === 'operator') return await this.engine.call('run', request)
    const key = `${namesOf(copies)} ${JSON.stringify(scope)}\n${request.rowsMax} ${payloadDigest(request.values)} ${request.text}`
    const [versions, cached] = [versionsOf(copies), this.#cache.get(key)]
    // A caller with a long queue must not take others into it.
    const isHeldUp = (caller = asker.caller): boolean =>
      caller !== asker.caller && this.#deps.hasQueue(caller)
    if (cached?.versions === versions && !isHeldUp(cached.pendingFor)) return await cached.result
    const result = this.engine.call('run', request)
    const types = copies.map(({ definition }) => definition.name)
    this.#cache.set(key, { types, versions, result, pendingFor: asker.caller })
    return await result
  }
}

function namesOf(copies: readonly TypeCopy[]): string {
  return copies.map(({ definition }) => definition.name).join(', ')
}

function versionsOf(copies: readonly TypeCopy[]): string {
  return copies.map(({ version }) => version).join()
}
