// Finds misspelt messages and roles in an app's rules and commands, which would otherwise only deny requests.
import { compiled } from '../../runtime/definitions/definition.ts'
import { suggestName } from '../../runtime/faults/suggest-name.ts'
import type { ActorDefinition } from '../../runtime/definitions/definition.ts'
import type { Rule } from './access-rules.ts'
import type { App } from './app.ts'

export interface ExposureProblem {
  readonly problem: string
  readonly hint: string
}

/** Checks the rules whose path is an entity type's, a singleton's or a per-node root's. */
export function unknownMessage(app: App, apps: readonly App[]): ExposureProblem | undefined {
  for (const rule of app.rules) {
    const { glob: path, type, messages = [], query = false } = rule
    const definition = definitionAt(path, apps)
    if (query !== false && definition?.spec.index === undefined)
      return {
        problem: `it exposes queries on "${type}", which is not an entity type with an index`,
        hint: 'List the definition in the entities of an app, and give it an index.',
      }
    if (type !== undefined && definition === undefined)
      return {
        problem: `it has a rule for "${type}", which is not an entity type`,
        hint: hintFor(
          type,
          apps.flatMap(({ entities }) => entities.map((one) => one.definition.name)),
        ),
      }
    const problem = liveProblem(rule, apps)
    if (problem !== undefined) return problem
    const unknown = messages.find((message) => definition?.understands(message) === false)
    if (definition === undefined || unknown === undefined) continue
    return {
      problem: `it exposes "${unknown}" at "${path}", and "${definition.name}" has no such message`,
      hint: hintFor(unknown, definition.messages()),
    }
  }
  return socketWithoutRule(app, apps)
}

function socketWithoutRule({ spec }: App, apps: readonly App[]): ExposureProblem | undefined {
  for (const [path, endpoint] of Object.entries(spec.sockets ?? {})) {
    if (!('entity' in endpoint)) continue
    const { name } = endpoint.entity
    if (
      apps.some(({ rules }) =>
        rules.some(({ glob, presence }) => presence === true && glob.startsWith(`${name}/`)),
      )
    )
      continue
    return {
      problem: `its socket "${path}" leads to "${name}", and no rule admits clients there`,
      hint: `Add access: { ${name}: { role: 'user', presence: true } }.`,
    }
  }
  return undefined
}

function liveProblem(
  { glob: path, watch, events = [], presence }: Rule,
  apps: readonly App[],
): ExposureProblem | undefined {
  if (watch !== true && presence !== true && events.length === 0) return undefined
  const types = apps.flatMap(({ entities }) => entities.map(({ definition }) => compiled(definition)))
  const definition = types.find(({ name }) => path.startsWith(`${name}/`))
  if (definition === undefined) {
    return {
      problem: `it exposes live data at "${path}", which is not the path of an entity`,
      hint: 'Write TYPE/* or TYPE/KEY, and list the definition in the entities of an app.',
    }
  }
  if (watch === true && definition.spec.view === undefined) {
    return {
      problem: `it exposes watching "${path}", and "${definition.name}" has no view`,
      hint: 'Give the definition a view: (state, viewer) => what that caller may see.',
    }
  }
  const unknown = events.find((event) => !definition.events.has(event))
  if (unknown === undefined) return undefined
  return {
    problem: `it exposes the event "${unknown}" at "${path}", and "${definition.name}" has no such event`,
    hint: hintFor(unknown, [...definition.events.keys()]),
  }
}

/** @param declared the roles that the node knows already */
export function unknownRole(
  app: App,
  apps: readonly App[],
  declared: readonly string[],
): ExposureProblem | undefined {
  const known = knownRoles(apps, declared)
  const rule = app.rules.find(({ role }) => !known.has(role))
  if (rule === undefined) return undefined
  return {
    problem: `it exposes "${rule.type ?? rule.glob}" to the role "${rule.role}", which no app declares in "roles"`,
    hint: hintFor(rule.role, [...known]),
  }
}

/** Mistakes in commands that released versions accepted, so that they are only warnings. */
export function* commandProblems(
  app: App,
  apps: readonly App[],
  declared: readonly string[],
): Generator<ExposureProblem> {
  const known = knownRoles(apps, declared)
  for (const { name, role, parameters } of app.spec.commands ?? []) {
    if (!known.has(role))
      yield {
        problem: `"${name}" needs the role "${role}", which no app declares in "roles"`,
        hint: hintFor(role, [...known]),
      }
    for (const key of ['json', 'help'].filter((one) => parameters[one]?.place === 'option'))
      yield { problem: `a command line never passes --${key} to "${name}"`, hint: 'Rename the parameter.' }
  }
}

function knownRoles(apps: readonly App[], declared: readonly string[]): Set<string> {
  return new Set([
    'public',
    'user',
    ...declared,
    ...apps.flatMap(({ spec }) => Object.keys({ ...spec.roles, ...spec.tenants?.roles })),
  ])
}

export function definitionAt(path: string, apps: readonly App[]): ActorDefinition | undefined {
  const parent = path.includes('**') ? undefined : path.replace(/\/[^/]+$/, '')
  for (const { singletons, perNode, entities } of apps) {
    const below = perNode.get(parent ?? '') ?? entities.find(({ definition }) => definition.name === parent)
    const declared = singletons.get(path) ?? (parent === path ? undefined : below)
    if (declared !== undefined) return compiled(declared.definition)
  }
  return undefined
}

function hintFor(wrong: string, known: readonly string[]): string {
  const nearest = suggestName(wrong, known)
  return nearest === undefined ? `Use one of: ${known.join(', ')}.` : `Did you mean "${nearest}"?`
}
