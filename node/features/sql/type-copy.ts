// The tables of one entity type in the SQL engine, and the changes that they still lack.
import { entityKeyOf } from '../../journal/walk.ts'
import { describeThrown } from '../../../runtime/faults/thrown.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { hasTrait } from '../../../runtime/faults/declaration.ts'
import { invariant } from '../../../runtime/base/invariant.ts'
import { columnsOf, tablesOf } from '../../../runtime/definitions/sql-tables.ts'
import { memoryBudget } from '../../platform/memory/memory-budget.ts'
import { adviceFor } from './column-advice.ts'
import { cellBytes } from './engine/protocol.ts'
import { cellsOf } from './rows.ts'
import { tenantOfPath } from '../../../runtime/contracts/tenant-key.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Table } from '../../../runtime/definitions/sql-tables.ts'
import type { EntityChanges, FoundChanges } from '../changes/entity-changes.ts'
import type { EntityWalk } from '../changes/entity-walk.ts'
import type { EngineClient } from './engine/engine-client.ts'
import type { Cell, EngineCalls } from './engine/protocol.ts'
import type { EntityPage, WalkedEntity } from '../changes/change-calls.ts'
import type { Scope } from '../../../runtime/cell/tenants/scope.ts'

const pathsPerPage = 256
/** Changed entities whose rows wait for the end of a catch-up. More are applied at once, which no statement sees. */
const bufferedMost = { entities: 2_000, bytes: 1_048_576 }

export interface CopyDeps {
  readonly changes: EntityChanges
  readonly walk: EntityWalk
  /** An entity's committed state in this node's shape, as a read's `get` has it. */
  stateOf(
    definition: ActorDefinition,
    key: string,
  ): Promise<{ readonly hasData: boolean; readonly state: unknown }>
  /** Lets other work run after a page of a load. */
  pace(): Promise<unknown>
}

interface Problem {
  readonly code?: string
  readonly message: string
}

export class TypeCopy {
  readonly definition: ActorDefinition
  /** Rises with each change of the rows. */
  version = 0
  /** How many entities its load has read so far. */
  loadedCount = 0
  /** The transaction of each entity that was last read as prepared, by path. */
  readonly prepared: Map<string, string> = new Map()
  /** Why an entity has no rows, by path. Its next change may repair it. */
  readonly problems: Map<string, Problem> = new Map()
  /** The record from which each entity's rows were made, by path. See `stampOf`. */
  readonly #stamps = new Map<string, number>()
  readonly #tables: readonly Table[]
  readonly #engine: EngineClient
  readonly #deps: CopyDeps
  /** Undefined while the tables are incomplete. */
  #position: string | undefined = undefined
  /** The cells of each table, by key. Empty for an entity without rows. */
  #buffered = new Map<string, Cell[][]>()
  #bufferedBytes = 0
  /** The engine still has the bytes of an entity that has been erased or forgotten. */
  #hasRemains = false

  /** @throws {Fault} `definition-invalid` */
  constructor(definition: ActorDefinition, engine: EngineClient, deps: CopyDeps) {
    this.definition = definition
    this.#tables = tablesOf(definition)
    this.#engine = engine
    this.#deps = deps
  }

  get isLoaded(): boolean {
    return this.#position !== undefined
  }

  get #isBufferFull(): boolean {
    return this.#buffered.size >= bufferedMost.entities || this.#bufferedBytes >= bufferedMost.bytes
  }

  /** The first of the `problems` that the scope would see, if there is one. */
  firstProblems(scope: Scope): [path: string, problem: Problem][] {
    const isShared = scope.kind !== 'tenant' || !this.definition.belongsToTenants
    const seen = this.problems.entries().filter(([path]) => isShared || tenantOfPath(path) === scope.tenant)
    return seen.take(1).toArray()
  }

  /** Fills the tables anew. No statement may use them meanwhile. */
  async load(): Promise<void> {
    invariant(!this.isLoaded, 'A complete copy was loaded again')
    for (const known of [this.prepared, this.problems, this.#stamps, this.#buffered]) known.clear()
    this.loadedCount = this.#bufferedBytes = 0
    const found = await this.#deps.changes.find(this.definition.name, 'start', true)
    await this.#engine.call(
      'define',
      this.#tables.map((table) => ({
        name: table.name,
        columns: columnsOf(table),
        advice: adviceFor(this.definition, table),
        belongsToTenants: this.definition.belongsToTenants,
      })),
    )
    for await (const page of this.#pages(undefined)) {
      await this.#take(page, found)
      this.loadedCount += page.entities.length
      if (this.#isBufferFull || page.next === null) await this.flush(false)
      await this.#deps.pace()
    }
    this.version++
    this.#position = await found.position()
  }

  /** Reads the changes since the last call, for `flush`. */
  async catchUp(): Promise<void> {
    invariant(this.#position !== undefined, 'An incomplete copy was caught up')
    const found = await this.#deps.changes.find(this.definition.name, this.#position, true)
    const paths = found.paths ?? (await this.#differingPaths())
    for (let from = 0; from < paths.length; from += pathsPerPage) {
      const missing = new Set(paths.slice(from, from + pathsPerPage))
      for await (const page of this.#pages([...missing])) {
        await this.#take(page, found)
        for (const { path } of page.entities) missing.delete(path)
        if (this.#isBufferFull) await this.flush()
      }
      for (const path of missing) {
        this.#note({ path, key: entityKeyOf(path) }, false, undefined)
        if (this.#stamps.delete(path)) this.#hasRemains = true
      }
    }
    this.#position = found.paths?.length === 0 ? found.quietPosition() : await found.position()
  }

  /** Finds the changes by the journal's heads, where the feed has none, as after a failover. */
  async #differingPaths(): Promise<string[]> {
    const unlisted = new Set(this.#stamps.keys())
    const paths: string[] = []
    for await (const { entities } of this.#pages(undefined, true))
      for (const entity of entities) {
        unlisted.delete(entity.path)
        if (this.#stamps.get(entity.path) !== stampOf(entity)) paths.push(entity.path)
      }
    return [...paths, ...unlisted].toSorted()
  }

  /** Sends the buffered rows in this turn. A failure ends the engine. */
  async flush(replaces = true): Promise<void> {
    const buffered = this.#buffered
    if (buffered.size === 0) return
    const bytes = this.#bufferedBytes
    this.#buffered = new Map()
    this.#bufferedBytes = 0
    const replaced = replaces ? [...buffered.keys()] : []
    const parts: EngineCalls['apply']['input'] = this.#tables.map(({ name }, at) => ({
      table: name,
      replaced,
      cells: [...buffered.values()].flatMap((tables) => tables[at] ?? []),
    }))
    // Statements wait for these rows, so they are never refused. The caches shrink to make room.
    memoryBudget.reserve(bytes, 'always')
    await this.#engine.call('apply', parts).finally(() => memoryBudget.release(bytes))
  }

  /** Has the engine free the rows of erased and forgotten entities. Call after `flush`. */
  async removeRemains(): Promise<void> {
    if (!this.#hasRemains) return
    this.#hasRemains = false
    await this.#engine.call(
      'rewrite',
      this.#tables.map(({ name }) => name),
    )
  }

  async *#pages(
    paths: readonly string[] | undefined,
    onlyHeads: boolean = false,
  ): AsyncGenerator<EntityPage> {
    const request = { type: this.definition.name, paths, onlyHeads, withStates: true, withPrepared: true }
    for (let after: string | undefined | null; after !== null;) {
      const page: EntityPage = await this.#deps.walk.page({ ...request, after })
      yield page
      after = page.next
    }
  }

  /** During a rollout, an owner returns its own shape of a state, so this node replays the entity itself. */
  async #take({ entities, versions }: EntityPage, { isMixed }: FoundChanges): Promise<void> {
    const isForeign = isMixed || versions.some((version) => version !== this.definition.version)
    const takeOwn = async (entity: WalkedEntity): Promise<void> => {
      try {
        const { hasData, state } = await this.#deps.stateOf(this.definition, entity.key)
        this.#note(entity, hasData, state)
      } catch (error) {
        if (isPassing(error)) throw error
        this.#note(
          entity,
          false,
          undefined,
          Fault.wrap(error, 'start-failed', `Cannot read "${entity.path}"`).toJSON(),
        )
      }
    }
    if (isForeign) await Promise.all(entities.map(takeOwn))
    else
      for (const entity of entities)
        this.#note(entity, entity.hasNoState !== true, entity.state, entity.fault)
    for (const entity of entities)
      this.#stamps.set(entity.path, this.problems.has(entity.path) ? NaN : stampOf(entity))
  }

  #note(
    { path, key, prepared }: { path: string; key: string | undefined; prepared?: string | undefined },
    hasState: boolean,
    state: unknown,
    problem?: Problem,
  ): void {
    if (key === undefined) return
    this.version++
    this.problems.delete(path)
    if (prepared === undefined) this.prepared.delete(path)
    else this.prepared.set(path, prepared)
    this.#buffered.set(key, [])
    try {
      if (problem !== undefined) this.problems.set(path, problem)
      else if (hasState) {
        const cells = cellsOf(this.#tables, key, this.definition.spec.shownInSql?.(state) ?? state)
        this.#buffered.set(key, cells)
        this.#bufferedBytes += cellBytes(cells)
      }
    } catch (error) {
      this.problems.set(path, { message: describeThrown(error).message })
    }
  }
}

/** The low bits of a head's time and number, in one exact integer. */
function stampOf({ atMs, seq }: WalkedEntity): number {
  return (Math.floor(atMs) % 2 ** 32) * 2 ** 20 + (seq % 2 ** 20)
}

/** Anything but a fault of the entity's own records or code. */
function isPassing(error: unknown): boolean {
  return (
    Fault.is(error) &&
    !hasTrait(error, 'incompatible') &&
    error.code !== 'event-failed' &&
    error.code !== 'upgrade-failed'
  )
}
