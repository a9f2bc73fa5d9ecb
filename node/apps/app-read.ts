// `defineRead`: a command that can only read entities, and can therefore be watched.
import { contextErrand } from '../../runtime/cell/context.ts'
import { compiled } from '../../runtime/definitions/definition.ts'
import { entityPath } from '../../runtime/contracts/entity-key.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { json, number, option, text } from '../commands/framework/parameters.ts'
import { liveHubOf } from '../features/live-views/live-hub.ts'
import { throughOwnerChanges } from '../features/changes/owner-changes.ts'
import { planQuery, queryInvalid, queryTimeoutMsDefault } from '../features/queries/index.ts'
import { defineCommand } from './app-command.ts'
import { copyData } from '../../runtime/base/copy-data.ts'
import { ReadMemory } from './read-memory.ts'
import { ReadScope } from './read-scope.ts'
import { sqlTag } from '../features/sql/template.ts'
import { loadedApps } from './app.ts'
import { allTenants } from '../../runtime/cell/tenants/scope.ts'
import type { Loans } from '../features/live-views/replica-pool.ts'
import type { StandardJSONSchemaV1, StandardSchemaV1 } from '@standard-schema/spec'
import type { Definition, Indexed } from '../../runtime/definitions/actor.ts'
import type { Query, QueryResult } from '../../runtime/contracts/query.ts'
import type { Caller } from '../commands/framework/access.ts'
import type { Parameter, ParameterTable } from '../commands/framework/parameters.ts'
import type { HttpBinding, Role } from '../commands/framework/signature.ts'
import type { Dependencies } from '../features/live-views/dependencies.ts'
import type { AppCommand, AppCommandContext } from './app-command.ts'
import type { Sql } from '../../runtime/contracts/sql.ts'

/** Calls of `query`, `get` and `sql` in one run of a read. */
export const readCallsMax = 256
/** Rows and groups that the queries of one run of a read return together. */
export const readRowsMax = 10_000

/** No access rule applies to what a read looks at. The client gets only what it returns. */
export interface ReadContext {
  readonly caller: Caller
  /** The tenant in which it runs, and whose entities alone it sees. Empty if it runs in none or in all. */
  readonly tenant: string
  /** The caller's roles in that tenant, with all that they include. */
  readonly tenantRoles: readonly string[]
  /** As `node.query`. */
  query<F>(this: void, definition: Indexed<F>, query?: Query<NoInfer<F>>): Promise<QueryResult<F>>
  /** One `SELECT` over the entity types of this app. It sees every acknowledged write, and every transaction whole. */
  readonly sql: Sql
  /** An entity's committed state, without activating it. Undefined if it has stored none. */
  get<A extends [] | [key: string], S, H, B>(
    this: void,
    definition: Definition<A, S, H, B>,
    key: string,
  ): Promise<S | undefined>
}

export interface ReadSpec<N extends string, Given, Input, R> {
  /** One to three lower-case words. */
  readonly name: N
  readonly summary?: string
  readonly role: Role
  /** As for a command. */
  readonly tenant?: 'any' | 'all'
  /** The schema of an object. Without it, the read takes no input. */
  readonly input?: StandardSchemaV1<Given, Input>
  readonly http?: HttpBinding
  /**
   * Each caller may see all that it returns. Without this, a read fails with `read-unscoped` if it never looks at
   * `caller`, and uses a type whose access rule depends on the caller.
   */
  readonly isForEverybody?: boolean
  /** The schema of the result. OpenAPI shows it, and the caller receives what it outputs. */
  readonly result?: StandardSchemaV1 | undefined
  /** A watch calls it again after each write that may change what it has read. Throw a Fault to refuse the caller. */
  run(this: void, input: Input, context: ReadContext): R
}

/** What a watch adds to the context of a read's command. @internal */
export interface WatchedCall {
  readonly dependencies: Dependencies
  usesCaller(): void
}

/**
 * Defines a read for an app's `commands`. Clients call it like any command, or watch it. It is no snapshot: two of its
 * queries may see different sides of one transaction.
 * @throws {Fault} `command-invalid`
 */
export function defineRead<N extends string, R, Given = Record<never, never>, Input = Given, O = never>({
  input,
  run,
  ...spec
}: ReadSpec<N, Given, Input, R> & {
  readonly result?: StandardSchemaV1<unknown, O> | undefined
}): AppCommand<{
  name: N
  parameters: { readonly readInput: Given }
  input: Given
  result: [O] extends [never] ? Awaited<R> : O
}> {
  // A filter by the caller is not evaluated while there are no rows.
  const namesCaller = /\.caller\b/.test(String(run))
  const refuse = (): Fault =>
    new Fault('handler-read-only', `Cannot send a message: "${spec.name}" is a read`, {
      hint: 'Use its query and get, or defineCommand.',
    })
  const command = defineCommand({
    summary: `Read "${spec.name}".`,
    ...spec,
    risk: 'low',
    parameters: parametersOf(input),
    async run(given, context: AppCommandContext) {
      const errand = contextErrand() ?? { refuse: undefined }
      errand.refuse = refuse
      const loans: Loans = []
      const memory = new ReadMemory(spec.name, context.node.runtime.host.clock)
      const scope = new ReadScope()
      try {
        const result = await run(
          given as Input,
          scope.observe(readContext(spec.name, context, { loans, memory, scope })),
        )
        memory.throwIfRefused()
        const isForMembers = context.tenant !== '' && spec.tenant === undefined
        if (spec.isForEverybody !== true && !namesCaller && !isForMembers)
          scope.check(spec, context.node.apps.rules)
        // The result may contain parts of a lazy copy.
        return loans.length === 0 ? result : copyData(result)
      } finally {
        for (const end of loans) end()
        memory.release()
        errand.refuse = undefined
      }
    },
  })
  return {
    ...command,
    inputSchema: input,
    isRead: true,
    mentionsCaller: /\bcaller\b/.test(String(run)),
  } as never
}

const asker = Symbol('asker')

interface HasAsker {
  readonly [asker]: Pick<AppCommandContext, 'caller' | 'tenantRoles'> & {
    readonly watched: WatchedCall | undefined
    readonly scope: ReadScope
  }
}

/**
 * They are own properties of a context, so that a spread keeps them. All contexts share these functions, because V8 would
 * allocate new getters in the old generation, and they would keep the whole request alive.
 */
const askerGetters: PropertyDescriptorMap = {
  caller: {
    enumerable: true,
    configurable: true,
    get(this: HasAsker) {
      const { watched, scope, caller } = this[asker]
      watched?.usesCaller()
      return scope.hand(caller)
    },
  },
  tenantRoles: {
    enumerable: true,
    configurable: true,
    get(this: HasAsker) {
      const { watched, tenantRoles } = this[asker]
      watched?.usesCaller()
      return tenantRoles
    },
  },
}

function readContext(
  name: string,
  { app, node, caller, tenant, tenantRoles, watched }: AppCommandContext & { readonly watched?: WatchedCall },
  { loans, memory, scope }: { readonly loans: Loans; readonly memory: ReadMemory; readonly scope: ReadScope },
): ReadContext {
  const { tenancy } = node.runtime.host
  const reach = tenancy?.scope ?? allTenants
  const used = { calls: 0, rows: 0 }
  const count = (calls: number, rows: number): void => {
    if ((used.calls += calls) <= readCallsMax && (used.rows += rows) <= readRowsMax) return
    throw new Fault(
      'query-too-large',
      `Cannot run "${name}": a read may make ${readCallsMax} calls of query, get and sql, for ${readRowsMax} rows`,
      {
        hint: 'Fetch many entities in one query with "keys", or return a page at a time.',
      },
    )
  }
  const context: Omit<ReadContext, 'caller' | 'tenantRoles'> & HasAsker = {
    [asker]: { caller, tenantRoles, watched, scope },
    tenant,
    async query(definition, given = {}) {
      const type = definition.name
      const query = tenancy?.limitQuery(type, given as Query, reach) ?? (given as Query)
      count(1, 0)
      if ((query.staleMs ?? 0) > 0 || query.allowIncomplete === true)
        throw queryInvalid('a read is always current, so it takes no staleMs or allowIncomplete')
      node.registerType(definition)
      scope.types.add(definition.name)
      const result = await (watched?.dependencies.query(type, planQuery(type, query), (dependsOn) =>
        node.queries.query(type, query, { dependsOn }),
      ) ?? node.queries.query(type, query))
      count(0, result.rows.length + (result.groups?.length ?? 0))
      scope.hasSeenData ||=
        result.rows.length + (result.groups?.length ?? 0) > 0 || Boolean(result.total) || Boolean(result.sum)
      memory.hold(result.rows)
      if (result.groups !== undefined) memory.hold(result.groups)
      return result as never
    },
    sql: sqlTag(async (statement, values) => {
      count(1, 0)
      const own = loadedApps(node.definitions).find((one) => one.name === app.name)
      const { rows, heapBytes } = await node.sql.run({
        text: statement,
        values,
        definitions: (own?.entities ?? [])
          .map(({ definition }) => compiled(definition))
          .filter(({ isDurable }) => isDurable),
        rowsMax: readRowsMax,
        asker: { kind: 'read', caller: caller.id },
        isRerun: watched?.dependencies.isRecomputed === true,
        scope: reach,
        uses({ name: type }) {
          const only = tenancy?.tenantToList(type, reach)
          scope.types.add(type)
          if (only === undefined) watched?.dependencies.entity(type)
          else watched?.dependencies.typeInTenant(type, only)
        },
      })
      count(0, rows.length)
      scope.hasSeenData ||= rows.length > 0
      memory.holdBytes(heapBytes)
      return copyData(rows)
    }),
    async get(definition, key) {
      const path = entityPath(definition, key)
      count(1, 0)
      node.registerType(definition)
      if (tenancy?.reaches(reach, path) === false) tenancy.check('get', path, reach)
      scope.types.add(definition.name)
      watched?.dependencies.entity(path)
      const read = (): Promise<unknown> =>
        liveHubOf(node).stateOf({ definition: compiled(definition), key, path }, loans)
      const state = await memory.load(path, () =>
        throughOwnerChanges(node.runtime.host.clock, queryTimeoutMsDefault, read),
      )
      scope.hasSeenData ||= state !== undefined
      return state as never
    },
  }
  return Object.defineProperties(context, askerGetters) as ReadContext & HasAsker
}

/** Describes a schema's fields for the command line, URLs and OpenAPI, if its library can list them. */
function parametersOf(schema: StandardSchemaV1 | undefined): ParameterTable {
  const standard = schema?.['~standard'] as Partial<StandardJSONSchemaV1.Props> | undefined
  const makers = { string: text, number, integer: number, other: json }
  try {
    const described = standard?.jsonSchema?.input({
      target: 'draft-2020-12',
      libraryOptions: { unrepresentable: 'any' },
    })
    const fields = Object.entries(
      (described?.['properties'] ?? {}) as Record<
        string,
        { type?: keyof typeof makers; description?: string }
      >,
    )
    return Object.fromEntries(
      fields.map(([name, { type = 'other', description = name }]) => [
        name,
        option((makers[type] ?? json)(description) as Parameter<unknown>),
      ]),
    )
  } catch {
    return {}
  }
}
