// Runs SQL over a node's entity types. The first statement starts the engine, and an unused hour ends it, unless
// a type has `columns`.
import { Fault } from '../../../runtime/faults/fault.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Mutex } from '../../../runtime/base/mutex.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { tablesOf } from '../../../runtime/definitions/sql-tables.ts'
import { expired, within } from '../../../runtime/time/timeout.ts'
import { EngineClient, sqlBusy, sqlInvalid } from './engine/engine-client.ts'
import {
  sqlCallerStatementsMax,
  sqlMemoryMiB,
  sqlOperatorMsMax,
  sqlReadMsMax,
  sqlStatementsMax,
} from './sql-limits.ts'
import { SqlSession } from './sql-session.ts'
import { allTenants, noTenant } from '../../../runtime/cell/tenants/scope.ts'
import { SystemClock } from '../../platform/system/system-clock.ts'
import type { Alarm } from '../../../runtime/contracts/clock.ts'
import type { ActorDefinition } from '../../../runtime/definitions/definition.ts'
import type { Asker, EngineLink, EngineOptions, Parsed, SqlResult } from './engine/protocol.ts'
import type { SessionDeps } from './sql-session.ts'
import type { Scope } from '../../../runtime/cell/tenants/scope.ts'

const refreshEveryMs = 30_000
const unusedMsMost = 3_600_000
/** A type that has not fitted into the engine is not loaded again for this long. */
const reloadPauseMs = 300_000
const [restMsLeast, restMsMost] = [5, 1_000]
/** The engine ends a late statement itself, and says why. The node's own deadline is this much later. */
const deadlineGraceMs = 2_000
/** Both double with each engine that ends soon after the one before. */
const [stallMsLeast, restartMsLeast] = [8_000, 500]
const doublingsMost = 6
/** An engine that has run for this long resets that backoff. */
const steadyMs = 600_000

export interface NodeSqlDeps extends Omit<SessionDeps, 'loadFailed' | 'hasQueue'> {
  startEngine(options: EngineOptions): EngineLink
}

export interface Statement {
  readonly text: string
  readonly values: readonly unknown[]
  /** The types that it may use. */
  readonly definitions: readonly ActorDefinition[]
  readonly rowsMax: number
  /** An operator gets more time, and may use the clock. */
  readonly asker: Asker
  /** Default: all tenants. */
  readonly scope?: Scope | undefined
  /** Ends the statement. Only for operators, since reads share their results. */
  readonly signal?: AbortSignal
  /** A watch runs it again. Such statements take turns, and leave half of the time to the others. */
  readonly isRerun?: boolean
  /** Called with each type that it uses, before that is read. */
  readonly uses?: (definition: ActorDefinition) => void
}

export class NodeSql {
  readonly #deps: NodeSqlDeps
  readonly #tableNames = new WeakMap<ActorDefinition, readonly string[]>()
  readonly #oversized = new Map<string, { readonly fault: Fault; readonly untilMs: number }>()
  /** How many statements wait or run, in all and for each caller. */
  readonly #open = { count: 0, byCaller: new Map<string, number>() }
  readonly #notedTypes = new Set<string>()
  #lastNumber = 0
  readonly #rerunTurns = new Mutex()
  #rerunsRestUntilMs = 0
  /** The types that are loaded before their first use. */
  #kept: readonly ActorDefinition[] = []
  /** The sessions that this node has ended on purpose. */
  readonly #ended = new WeakSet<SqlSession>()
  #session: SqlSession | undefined = undefined
  #refresh: Alarm | undefined = undefined
  #usedMs = 0
  /** Engines that have ended by themselves, each soon after its start. */
  #failures = 0
  #isClosed = false

  constructor(deps: NodeSqlDeps) {
    this.#deps = deps
  }

  /**
   * Other callers may share the result, so copy it before it is changed.
   * @throws {Fault} `query-invalid` `query-too-large` `query-timeout` `index-incomplete` `library-missing`
   */
  async run(statement: Statement): Promise<SqlResult> {
    if (!statement.values.every(isBindable))
      throw sqlInvalid(
        'a bound value is not a string, number, boolean, bigint, date, null or a list of these',
        'Use null for a missing value.',
      )
    return await (statement.isRerun === true
      ? this.#rerunTurns.run(() => this.#rerun(statement))
      : this.#runInTime(statement))
  }

  /** See `SqlSession.progress`. */
  get progress(): [type: string, loadedCount: number][] {
    return this.#session?.progress ?? []
  }

  /** Loads these types in the background, and keeps the engine. The first statement reports a failure that lasts. */
  async keep(definitions: readonly ActorDefinition[]): Promise<void> {
    this.#kept = definitions
    await this.#load(definitions)
  }

  async #load(definitions: readonly ActorDefinition[]): Promise<void> {
    const nowMs = this.#deps.host.clock.now()
    try {
      const session = this.#currentSession()
      for (const definition of definitions)
        if ((this.#oversized.get(definition.name)?.untilMs ?? 0) <= nowMs) session.add(definition)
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
    const result = await this.#runInTime(statement)
    const tookMs = Math.min(restMsMost, clock.now() - startMs)
    this.#rerunsRestUntilMs = Math.max(this.#rerunsRestUntilMs, startMs) + 2 * tookMs
    return result
  }

  /** Call after an erasure. A failure is left to the next refresh, and no statement sees the rows meanwhile. */
  erase(path: string): void {
    this.#session?.erased(path.split('/', 1)[0] ?? '').catch(() => undefined)
  }

  close(): void {
    this.#isClosed = true
    this.#end()
  }

  /** Bounds the queue, and keeps the deadline even if the engine does not. */
  async #runInTime(statement: Statement): Promise<SqlResult> {
    const { asker, signal } = statement
    const [open, caller] = [this.#open, asker.kind === 'read' ? asker.caller : '']
    const own = open.byCaller.get(caller) ?? 0
    if (own >= sqlCallerStatementsMax) throw sqlBusy(`its caller already has ${own} statements that wait`)
    if (open.count >= sqlStatementsMax) throw sqlBusy(`${open.count} statements already wait`)
    open.count++
    open.byCaller.set(caller, own + 1)
    const limitMs = asker.kind === 'operator' ? sqlOperatorMsMax : sqlReadMsMax
    const { clock } = this.#deps.host
    const ms = 2 * limitMs + deadlineGraceMs
    try {
      const running = this.#run(statement, limitMs)
      const result = await within(clock, { ms, ...(signal && { signal }) }, running)
      if (result === expired) throw sqlBusy(`it has had no answer within ${ms / 1_000} s`)
      return result
    } finally {
      open.count--
      const left = (open.byCaller.get(caller) ?? 1) - 1
      if (left === 0) open.byCaller.delete(caller)
      else open.byCaller.set(caller, left)
    }
  }

  /** @param limitMs how long it may wait, and how long it may then run */
  async #run(statement: Statement, limitMs: number): Promise<SqlResult> {
    const { text, values, rowsMax, asker } = statement
    const { clock } = this.#deps.host
    this.#usedMs = clock.now()
    const session = this.#currentSession()
    try {
      const parsed = await session.parse(text)
      if (asker.kind === 'read' && parsed.unrepeatable !== undefined)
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
        if (asker.kind === 'read') this.#noteUndeclared(definition)
      }
      const limits = session.engine.hasRealTime ? { waitMs: limitMs, runMs: limitMs } : undefined
      const request = {
        number: ++this.#lastNumber,
        text,
        values,
        tables: parsed.tables,
        rowsMax,
        asker,
        scope: scopeFor(used, statement.scope),
        limits,
      }
      if (session === this.#session) return await session.run(used, request, limitMs, statement.signal)
    } catch (error) {
      if (!this.#ended.has(session) || this.#isClosed) throw error
    }
    // This node has ended the engine on purpose, which is not the statement's fault.
    return await this.#run(statement, limitMs)
  }

  #noteUndeclared({ name, spec }: ActorDefinition): void {
    if (spec.columns !== undefined || spec.checksEvents === true || this.#notedTypes.has(name)) return
    this.#notedTypes.add(name)
    const { events, name: path } = this.#deps.host
    events.log(
      'warn',
      { path },
      `A read runs SQL over "${name}", which has no "columns", so one entity with an unfit value would fail it for everybody. Add columns: {} to the type, which then refuses such a change.`,
    )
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

  #currentSession(): SqlSession {
    if (this.#isClosed)
      throw new Fault('service-unavailable', 'Cannot run SQL: the node is stopping', {
        hint: 'Ask another node.',
      })
    if (this.#session?.engine.hasEnded === false) return this.#session
    const { clock } = this.#deps.host
    const previous = this.#session?.definitions ?? []
    this.#session?.close()
    const [startMs, stallMs] = [clock.now(), stallMsLeast * this.#backoff]
    const ended = (): void => this.#engineEnded(session, startMs)
    const link = this.#deps.startEngine({
      memoryMiB: sqlMemoryMiB(!(clock instanceof SystemClock)),
      stallMs,
      ended,
    })
    const session: SqlSession = new SqlSession(new EngineClient(link), {
      ...this.#deps,
      hasQueue: (caller) => (this.#open.byCaller.get(caller) ?? 0) > 1,
      loadFailed: (type, fault) => this.#oversized.set(type, { fault, untilMs: clock.now() + reloadPauseMs }),
    })
    this.#scheduleRefresh(session)
    this.#session = session
    if (previous.length > 0) void this.#load(previous)
    return session
  }

  get #backoff(): number {
    return 2 ** Math.min(this.#failures, doublingsMost)
  }

  /** Starts the next engine soon, so that it has loaded the tables by the time that they are needed. */
  #engineEnded(session: SqlSession, startMs: number): void {
    if (this.#ended.has(session)) return
    const { clock } = this.#deps.host
    session.close()
    this.#failures = clock.now() - startMs >= steadyMs ? 1 : this.#failures + 1
    if (session !== this.#session || session.definitions.length === 0) return
    this.#refresh?.cancel()
    this.#refresh = clock.alarm(clock.now() + restartMsLeast * this.#backoff, () => void this.#load([]))
  }

  #scheduleRefresh(session: SqlSession): void {
    const { clock } = this.#deps.host
    const refresh = async (): Promise<void> => {
      const isUnused = this.#kept.length === 0 && clock.now() - this.#usedMs >= unusedMsMost
      if (isUnused) return this.#end()
      // The next statement reports a failure that lasts.
      await session.refresh().catch(() => undefined)
      if (session === this.#session && !session.engine.hasEnded) this.#scheduleRefresh(session)
    }
    this.#refresh?.cancel()
    this.#refresh = clock.alarm(clock.now() + refreshEveryMs, () => void refresh())
  }

  #end(): void {
    if (this.#session?.engine.hasEnded === false) this.#ended.add(this.#session)
    this.#session?.close()
    this.#refresh?.cancel()
    this.#session = this.#refresh = undefined
  }
}

/** As plain data. Statements that use only shared types have the same result in every tenant, and set no variable. */
function scopeFor(used: readonly ActorDefinition[], scope: Scope = allTenants): Scope {
  if (!used.some(({ belongsToTenants }) => belongsToTenants)) return noTenant
  return scope.kind === 'tenant' ? { kind: 'tenant', tenant: scope.tenant } : scope
}

function isBindable(value: unknown): boolean {
  if (Array.isArray(value)) return value.every((item) => !Array.isArray(item) && isBindable(item))
  return (
    value === null ||
    value instanceof Date ||
    ['string', 'number', 'boolean', 'bigint'].includes(typeof value)
  )
}
