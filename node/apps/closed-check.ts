// Finds the rules that would open more than their author has said. An app with such a rule does not start.
import { bodyOfWorkflow } from '../features/workflows/workflow.ts'
import { operatorRoleNames } from '../commands/framework/access.ts'
import { definitionAt } from './exposure-check.ts'
import { isNarrowedFor, readScopeHint } from './read-scope.ts'
import { admitsByHandler } from './room-doors.ts'
import { lacksSchema } from './user-payloads.ts'
import { crossings, tenantProblems } from './tenants/tenant-check.ts'
import type { ActorDefinition } from '../../runtime/definitions/definition.ts'
import type { Rule } from './access-rules.ts'
import type { App } from './app.ts'
import type { ExposureProblem } from './exposure-check.ts'

export interface TypeProblem extends ExposureProblem {
  readonly type: string
}

/** At most one problem of each kind for each type. */
export function* looseRules(app: App, apps: readonly App[]): Generator<TypeProblem> {
  for (const [definition, rules] of rulesByDefinition(app, apps))
    for (const find of [missingSchemas, unnamedSignals, seatlessQueries, unnarrowedQueries, rivalQueries]) {
      const found = find(definition, rules, apps)
      if (found !== undefined) yield { ...found, type: definition.name }
    }
  yield* uncheckedParameters(app)
  yield* tenantProblems(app, apps)
}

/** A handler's schema applies only to what clients send it, so a command must check what it passes on. */
function* uncheckedParameters(app: App): Generator<TypeProblem> {
  for (const { name, role, parameters, inputSchema } of app.spec.commands ?? []) {
    if (operatorRoleNames.includes(role) || inputSchema !== undefined) continue
    for (const [parameter, { kind, schema }] of Object.entries(parameters))
      if (kind === 'json' && schema === undefined)
        yield {
          type: app.name,
          problem: `users may call "${name}", whose parameter "${parameter}" has no schema`,
          hint: `Write ${parameter}: param.json(SUMMARY, SCHEMA).`,
        }
  }
}

/** Leaves out the rules for actors that are spawned later. Those are checked at each request. */
function* rulesByDefinition(app: App, apps: readonly App[]): Generator<[ActorDefinition, Rule[]]> {
  for (const [definition, rules] of Map.groupBy(app.rules, ({ glob }) => definitionAt(glob, apps)))
    if (definition !== undefined) yield [definition, rules]
}

function missingSchemas(definition: ActorDefinition, rules: readonly Rule[]): ExposureProblem | undefined {
  const opened = new Set(rules.flatMap(({ messages = [] }) => messages))
  const lacking = [...opened].filter((message) => lacksSchema(definition, message))
  if (lacking.length === 0) return undefined
  const names = lacking.map((message) => `"${definition.name}.${message}"`).join(', ')
  const entries = lacking.map(
    (message) => `${/^[a-z_]\w*$/i.test(message) ? message : `'${message}'`}: SCHEMA`,
  )
  return {
    problem: `users may send ${names}, whose payload has no schema`,
    hint: `Add to "${definition.name}": accepts: { ${entries.join(', ')} }.`,
  }
}

function unnamedSignals(definition: ActorDefinition, rules: readonly Rule[]): ExposureProblem | undefined {
  const isLoose = rules.some(
    ({ messages = [], signals }) => messages.includes('signal') && signals === undefined,
  )
  if (bodyOfWorkflow(definition) === undefined || !isLoose) return undefined
  return {
    problem: `a rule opens "signal" of "${definition.name}" without naming the signals`,
    hint: `In that rule, replace 'signal' in "messages" by: signals: ['NAME'].`,
  }
}

/** All else in a `presence` rule needs a seat. A query reads many rooms without asking them, so it cannot check one. */
function seatlessQueries(definition: ActorDefinition, rules: readonly Rule[]): ExposureProblem | undefined {
  const isLoose = rules.some(({ presence, query }) => presence === true && query === true)
  if (!admitsByHandler(definition) || !isLoose) return undefined
  return {
    problem: `a rule with "presence" opens queries of "${definition.name}", which also show the rooms where the caller has no seat`,
    hint: 'Narrow them with a "query" function. To list every room, move "query: true" to a rule of its own.',
  }
}

/** The rows that `allows` refuses count towards the limit of checks, so its fault would tell what those rows contain. */
function unnarrowedQueries({ name }: ActorDefinition, rules: readonly Rule[]): ExposureProblem | undefined {
  if (!rules.some(({ query, allows }) => query === true && allows !== undefined)) return undefined
  return {
    problem: `a rule with "allows" has "query: true", so a query of "${name}" would search the rows of other users too`,
    hint: 'Replace true by a function that selects the rows of the caller, such as: query: ({ caller }) => ({ owner: caller.id }). In "expose", add "where".',
  }
}

/** An index evaluates only conjunctions, so it cannot return the union of two different narrowings. */
function rivalQueries(
  { name }: ActorDefinition,
  own: readonly Rule[],
  apps: readonly App[],
): ExposureProblem | undefined {
  const isConditional = ({ type, query }: Rule): boolean => type === name && typeof query === 'function'
  const rules = apps.flatMap((app) => app.rules).filter(isConditional)
  if (!own.some(isConditional) || new Set(rules.map(({ query }) => query)).size < 2) return undefined
  const roles = [...new Set(rules.map(({ role }) => `"${role}"`))].join(' and ')
  return {
    problem: `its rules for ${roles} narrow the queries of "${name}" in different ways, and one caller can have several`,
    hint: 'Keep one rule with a "query" function, and let it return the conditions for each kind of caller.',
  }
}

/** What works, but differently from what an author may expect. */
export function* closedByDefault(app: App, apps: readonly App[]): Generator<TypeProblem> {
  yield* undeclaredReads(app, apps)
  yield* crossings(app)
  for (const [definition, rules] of rulesByDefinition(app, apps)) {
    const { name: type, spec, on } = definition
    const hasSignals = rules.some(({ signals = [] }) => signals.length > 0)
    if (hasSignals && bodyOfWorkflow(definition) !== undefined && on.find('signal')?.schema === undefined)
      yield {
        type,
        problem: "users' signals can have no payload",
        hint: 'If they need one, add: accepts: { signal: z.object({ name: z.string(), payload: SCHEMA }) }.',
      }
    const showing = rules.filter(showsData)
    if (
      admitsByHandler(definition) &&
      showing.length > 0 &&
      showing.every(({ presence }) => presence === true)
    )
      yield {
        type,
        problem: 'only callers with a seat get its view, events and topic',
        hint: 'If it has spectators, add a rule for them without "presence".',
      }
    const isJoinable = spec.connections !== undefined && rules.some(({ presence }) => presence === true)
    const code = Object.values(spec.on as object).join()
    if (isJoinable && spec.connections?.data === undefined && /\bdata\b/.test(code))
      yield {
        type,
        problem: '"connection.data" is undefined for the seats of users',
        hint: 'If a handler reads it, add: connections: { data: SCHEMA }.',
      }
  }
}

/** Only a run shows which types a read uses, so this lists each read whose code does not mention the caller. */
function* undeclaredReads(app: App, apps: readonly App[]): Generator<TypeProblem> {
  const rules = apps.flatMap((one) => one.rules)
  const tenantRoles = new Set(apps.flatMap(({ spec }) => Object.keys(spec.tenants?.roles ?? {})))
  const reads = (app.spec.commands ?? []).filter(
    ({ isRead, isForEverybody, mentionsCaller, role }) =>
      isRead === true && isForEverybody !== true && mentionsCaller !== true && !tenantRoles.has(role),
  )
  for (const { definition } of app.entities) {
    const names = reads.flatMap(({ name, role }) =>
      isNarrowedFor(role, definition.name, rules) ? `"${name}"` : [],
    )
    if (names.length > 0)
      yield {
        type: definition.name,
        problem: `its access rule depends on the caller, so each of these reads fails if it uses this type without looking at "caller": ${names.join(', ')}`,
        hint: readScopeHint,
      }
  }
}

function showsData({ watch, topic, events = [] }: Rule): boolean {
  return watch === true || topic === true || events.length > 0
}
