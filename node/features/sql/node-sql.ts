// Runs SQL over a node's entity types. The first statement starts the engine, and an unused hour ends it, unless
// a type has `columns`.
import { Fault } from '../../../runtime/faults/fault.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Mutex } from '../../../runtime/base/mutex.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { tablesOf } from '../../../runtime/definitions/sql-tables.ts'
import { EngineClient, sqlInvalid } from './engine/engine-client.ts'
import { sqlMemoryMiB, sqlOperatorMsMax, sqlReadMsMax } from './sql-limits.ts'
import { SqlSession } from './sql-session.ts'
import type { Alarm } from '../../../runtime/contracts/clock.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { EngineLink, Parsed, SqlResult } from './engine/protocol.ts'
import type { SessionDeps } from './sql-session.ts'

const refreshEveryMs = 30_000
const unusedMsMost = 3_600_000
/** A type that has not fitted into the engine is not loaded again for this long. */
const reloadPauseMs = 300_000
const [restMsLeast, restMsMost] = [5, 1_000]
const parsedTextsMost = 1_000

export interface NodeSqlDeps extends Omit<SessionDeps, 'loadFailed'> {
  startEngine(memoryMiB: number): EngineLink
}

export interface Statement {
  readonly text: string
  readonly values: readonly unknown[]
  /** The types that it may use. */
  readonly definitions: readonly ActorDefinition[]
  readonly rowsMax: number
  /** It gets more time and a connection of its own, and may use the clock. */
  readonly isOperator: boolean
  /** A watch runs it again. Such statements take turns, and leave half of the time to the others. */
  readonly isRerun?: boolean
  /** Called with each type that it uses, before that is read. */
  readonly uses?: (definition: ActorDefinition) => void
}

export class NodeSql {
  readonly #deps: NodeSqlDeps
  readonly #parsed = new Map<string, Parsed>()
  readonly #tableNames = new WeakMap<ActorDefinition, readonly string[]>()
  readonly #oversized = new Map<string, { readonly fault: Fault; readonly untilMs: number }>()
  readonly #operatorTurns = new Mutex()
  readonly #rerunTurns = new Mutex()
  #rerunsRestUntilMs = 0
  /** The types that are loaded before their first use. */
  #kept: readonly ActorDefinition[] = []
  /** The sessions that this node has ended on purpose. */
  readonly #ended = new WeakSet<SqlSession>()
  #session: SqlSession | undefined = undefined
  #refresh: Alarm | undefined = undefined
  #usedMs = 0
  #isClosed = false

  constructor(deps: NodeSqlDeps) {
    this.#deps = deps
  }

  /** @throws {Fault} `query-invalid` `query-too-large` `query-timeout` `index-incomplete` `library-missing` */
  async run(statement: Statement): Promise<SqlResult> {
    if (!statement.values.every(isBindable))
      throw sqlInvalid(
        'a bound value is not a string, number, boolean, bigint, date, null or a list of these',
        'Use null for a missing value.',
      )
    if (statement.isOperator) return await this.#operatorTurns.run(() => this.#run(statement))
    return await (statement.isRerun === true
      ? this.#rerunTurns.run(() => this.#rerun(statement))
      : this.#run(statement))
  }

  /** Loads these types in the background, and keeps the engine. The first statement reports a failure that lasts. */
  async keep(definitions: readonly ActorDefinition[]): Promise<void> {
    if (this.#isClosed) return
    const session = this.#open()
    this.#kept = definitions
    try {
      for (const definition of definitions) session.add(definition)
      await session.refresh()
    } catch (error) {
      if (Fault.is(error) && error.code === 'library-missing') this.#end()
    }
  }

  async #rerun(statement: Statement): Promise<SqlResult> {
    const { clock } = this.#deps.host
    // A timer is too coarse for a shorter rest, which is added to the next.
    const restMs = this.#rerunsRestUntilMs - clock.now()
    if (restMs >= restMsLeast) await pause(clock, restMs)
    const startMs = clock.now()
    const result = await this.#run(statement)
    const tookMs = Math.min(restMsMost, clock.now() - startMs)
    this.#rerunsRestUntilMs = Math.max(this.#rerunsRestUntilMs, startMs) + 2 * tookMs
    return result
  }

  /** Ends an engine that may have rows of these entities, since it keeps deleted rows for a while. */
  erase(paths: readonly string[]): void {
    if (paths.some((path) => this.#session?.definitionOf(path.split('/', 1)[0] ?? '') !== undefined))
      this.#end()
  }

  close(): void {
    this.#isClosed = true
    this.#end()
  }

  async #run(statement: Statement): Promise<SqlResult> {
    const { text, values, rowsMax, isOperator } = statement
    const { clock } = this.#deps.host
    this.#usedMs = clock.now()
    const session = this.#open()
    try {
      const parsed = this.#parsed.get(text) ?? (await session.engine.call('parse', text))
      if (this.#parsed.size >= parsedTextsMost) this.#parsed.clear()
      this.#parsed.set(text, parsed)
      if (!isOperator && parsed.unrepeatable !== undefined)
        throw sqlInvalid(
          `a read cannot use ${parsed.unrepeatable}`,
          'Pass the time or the random value from outside, as ${value}.',
        )
      const used = this.#typesOf(parsed, statement.definitions)
      for (const definition of used) {
        const oversized = this.#oversized.get(definition.name)
        if (oversized !== undefined && clock.now() < oversized.untilMs) throw oversized.fault
        if ((session.definitionOf(definition.name) ?? definition) !== definition) this.#end()
        statement.uses?.(definition)
      }
      const limitMs = isOperator ? sqlOperatorMsMax : sqlReadMsMax
      const timeoutMs = session.engine.hasRealTime ? limitMs : undefined
      if (session === this.#session)
        return await session.run(used, { text, values, rowsMax, isOperator, timeoutMs }, limitMs)
    } catch (error) {
      if (!this.#ended.has(session) || this.#isClosed) throw error
    }
    // This node has ended the engine on purpose, which is not the statement's fault.
    return await this.#run(statement)
  }

  /** Sorted by name. */
  #typesOf({ tables }: Parsed, definitions: readonly ActorDefinition[]): ActorDefinition[] {
    const used = tables.map((table) => {
      const [owner, other] = definitions.filter(
        (one) => table.startsWith(one.name.toLowerCase()) && this.#tablesOf(one).includes(table),
      )
      if (owner === undefined) {
        const known = definitions.map(({ name }) => name).join(', ')
        throw sqlInvalid(
          `there is no table "${escapeText(table, 64)}"; the entity types are: ${known || 'none'}`,
        )
      }
      if (other === undefined) return owner
      throw new Fault(
        'definition-invalid',
        `Cannot run SQL: "${owner.name}" and "${other.name}" both have the table "${table}"`,
        {
          hint: 'Rename one of them, or remove the table of items from "columns".',
        },
      )
    })
    return [...new Set(used)].toSorted((a, b) => (a.name < b.name ? -1 : 1))
  }

  #tablesOf(definition: ActorDefinition): readonly string[] {
    const names =
      this.#tableNames.get(definition) ?? tablesOf(definition).map(({ name }) => name.toLowerCase())
    this.#tableNames.set(definition, names)
    return names
  }

  #open(): SqlSession {
    if (this.#isClosed)
      throw new Fault('service-unavailable', 'Cannot run SQL: the node is stopping', {
        hint: 'Ask another node.',
      })
    if (this.#session?.engine.hasEnded === false) return this.#session
    const { clock } = this.#deps.host
    const session = new SqlSession(new EngineClient(this.#deps.startEngine(sqlMemoryMiB())), {
      ...this.#deps,
      loadFailed: (type, fault) => this.#oversized.set(type, { fault, untilMs: clock.now() + reloadPauseMs }),
    })
    this.#scheduleRefresh(session)
    return (this.#session = session)
  }

  #scheduleRefresh(session: SqlSession): void {
    const { clock } = this.#deps.host
    const refresh = async (): Promise<void> => {
      const isUnused = this.#kept.length === 0 && clock.now() - this.#usedMs >= unusedMsMost
      if (isUnused || session.engine.hasEnded) return this.#end()
      // The next statement reports a failure that lasts.
      await session.refresh().catch(() => undefined)
      if (session === this.#session) this.#scheduleRefresh(session)
    }
    this.#refresh?.cancel()
    this.#refresh = clock.alarm(clock.now() + refreshEveryMs, () => void refresh())
  }

  #end(): void {
    if (this.#session?.engine.hasEnded === false) this.#ended.add(this.#session)
    this.#session?.engine.close()
    this.#refresh?.cancel()
    this.#session = this.#refresh = undefined
  }
}

function isBindable(value: unknown): boolean {
  if (Array.isArray(value)) return value.every((item) => !Array.isArray(item) && isBindable(item))
  return (
    value === null ||
    value instanceof Date ||
    ['string', 'number', 'boolean', 'bigint'].includes(typeof value)
  )
}
