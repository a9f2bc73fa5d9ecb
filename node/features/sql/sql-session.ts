// One run of a node's SQL engine, with its copies of entity types. It ends with the engine.
//
// Statements go in rounds. A round catches up the types of all waiting statements until it has seen every transaction
// whole, sends the changed rows, and then starts those statements. The engine keeps that order, and only a round or a
// load changes a table. So a statement sees each write that was acknowledged before it began, and no half transaction.
import { copyData } from '../../../runtime/base/copy-data.ts'
import { payloadDigest } from '../../../runtime/durable/keys/digest.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { invariant } from '../../../runtime/base/invariant.ts'
import { expired, within } from '../../../runtime/time/timeout.ts'
import { readWhole } from '../changes/whole-transactions.ts'
import { sqlInvalid } from './engine/engine-client.ts'
import { sqlReadMsMax } from './sql-limits.ts'
import { TypeCopy } from './type-copy.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { WholeDeps } from '../changes/whole-transactions.ts'
import type { EngineClient } from './engine/engine-client.ts'
import type { RunRequest, SqlResult } from './engine/protocol.ts'
import type { CopyDeps } from './type-copy.ts'

/** Estimated bytes of the results of reads that a node keeps until one of their types changes. */
const cachedBytesMost = 4_194_304
const cachedOverheadBytes = { result: 500, row: 100 }
/** A longer load is logged. */
const quietLoadMs = 2_000

export interface SessionDeps extends WholeDeps, CopyDeps {
  /** The copy of this type has ended the engine. */
  loadFailed(type: string, fault: Fault): void
}

/** Undefined if it only wanted the catch-up. */
type Started = { readonly result: Promise<SqlResult> } | undefined

interface Waiting extends PromiseWithResolvers<Started> {
  readonly copies: readonly TypeCopy[]
  /** Undefined if it only wants the catch-up. */
  readonly request: RunRequest | undefined
}

interface Cached {
  readonly versions: string
  readonly result: Promise<SqlResult>
  bytes: number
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
  /** The oldest first. */
  readonly #cache = new Map<string, Cached>()
  #cachedBytes = 0

  constructor(engine: EngineClient, deps: SessionDeps) {
    this.engine = engine
    this.#deps = deps
  }

  /** Undefined if it has no copy of the type. */
  definitionOf(type: string): ActorDefinition | undefined {
    return this.#copies.get(type)?.definition
  }

  /** @throws {Fault} `index-incomplete` `query-timeout` `query-invalid` `query-too-large` */
  async run(
    definitions: readonly ActorDefinition[],
    request: RunRequest,
    waitMs: number,
  ): Promise<SqlResult> {
    const { clock } = this.#deps.host
    const copies = definitions.map((definition) => this.#copyOf(definition))
    const loading = copies.filter(({ isLoaded }) => !isLoaded)
    const loads = Promise.all(loading.map((copy) => this.#load(copy)))
    if (loading.length > 0 && (await within(clock, { ms: waitMs }, loads)) === expired)
      throw new Fault(
        'index-incomplete',
        `Cannot run SQL: the tables of ${namesOf(loading)} are being loaded`,
        {
          hint: 'Retry. The load goes on.',
        },
      )
    const started = await this.#join(copies, request)
    invariant(started !== undefined, 'A round did not start a statement')
    return await started.result
  }

  /** `refresh` then loads the type. */
  add(definition: ActorDefinition): void {
    this.#copyOf(definition)
  }

  /** Completes the copies, and keeps unused ones current, so that erased entities leave them. */
  async refresh(): Promise<void> {
    for (const copy of this.#copies.values()) {
      await (copy.isLoaded ? this.#join([copy], undefined) : this.#load(copy))
    }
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
    const [names, before] = [namesOf(copies), versionsOf(copies)]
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
    if (versionsOf(copies) !== before) this.#dropCached(copies)
    await Promise.all(copies.map((copy) => copy.flush()))
    for (const { request, resolve } of round) resolve(request && { result: this.#start(copies, request) })
    return round
  }

  async #start(copies: readonly TypeCopy[], request: RunRequest): Promise<SqlResult> {
    const [path, problem] = copies.flatMap(({ problems }) => [...problems.entries().take(1)])[0] ?? []
    if (problem?.code === 'definition-differs')
      throw new Fault('definition-differs', `Cannot run SQL: ${problem.message}`, {
        hint: 'Ask a node with the release that wrote the entity, or deploy that release.',
      })
    if (problem !== undefined)
      throw sqlInvalid(
        `"${path}" has no rows: ${problem.message}`,
        'Repair or erase that entity, or give the field another kind in "columns".',
      )
    if (request.isOperator) return await this.engine.call('run', request)
    const key = `${namesOf(copies)}\n${request.rowsMax} ${payloadDigest(request.values)} ${request.text}`
    const versions = versionsOf(copies)
    let cached = this.#cache.get(key)
    if (cached?.versions !== versions) {
      this.#forget(key)
      cached = { versions, result: this.engine.call('run', request), bytes: 0 }
      this.#keep(key, cached)
    }
    return copyData(await cached.result)
  }

  #keep(key: string, cached: Cached): void {
    this.#cache.set(key, cached)
    const weigh = ({ rows, bytes }: SqlResult): void => {
      if (this.#cache.get(key) !== cached) return
      cached.bytes =
        cachedOverheadBytes.result + key.length + 2 * bytes + cachedOverheadBytes.row * rows.length
      this.#cachedBytes += cached.bytes
      for (const oldest of this.#cache.keys()) if (this.#cachedBytes > cachedBytesMost) this.#forget(oldest)
    }
    cached.result.then(weigh, () => this.#cache.get(key) === cached && this.#forget(key))
  }

  #dropCached(copies: readonly TypeCopy[]): void {
    for (const key of this.#cache.keys()) {
      const names = key.slice(0, key.indexOf('\n')).split(', ')
      if (copies.some(({ definition }) => names.includes(definition.name))) this.#forget(key)
    }
  }

  #forget(key: string): void {
    this.#cachedBytes -= this.#cache.get(key)?.bytes ?? 0
    this.#cache.delete(key)
  }
}

function namesOf(copies: readonly TypeCopy[]): string {
  return copies.map(({ definition }) => definition.name).join(', ')
}

function versionsOf(copies: readonly TypeCopy[]): string {
  return copies.map(({ version }) => version).join()
}
