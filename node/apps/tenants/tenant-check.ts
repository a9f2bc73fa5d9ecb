// Finds what an app says about tenants that cannot hold, and lists the places where it crosses them.
import { compiled } from '../../../runtime/definitions/definition.ts'
import { operatorRoleNames } from '../../commands/framework/access.ts'
import { hasTenants, operatorApps, tenantTableOf } from './tenants-spec.ts'
import type { Placement } from '../../../runtime/cell/tenants/tenancy.ts'
import type { App } from '../app.ts'
import type { ExposureProblem } from '../exposure-check.ts'
import type { Gate } from './tenants.ts'
import type { TenantsSpec } from './tenants-spec.ts'

type Problem = ExposureProblem & { readonly type: string }

/** An app with one of these does not start. */
export function* tenantProblems(app: App, apps: readonly App[]): Generator<Problem> {
  const [owner, rival] = apps.filter(hasTenants)
  const spec = owner?.spec.tenants
  const named = (problems: Iterable<ExposureProblem>): Problem[] =>
    Array.from(problems, (one) => ({ ...one, type: app.name }))
  yield* named(pathsWithoutTenant(app, spec))
  if (spec === undefined) {
    for (const [what] of declarations(app).filter(([, tenant]) => tenant !== undefined))
      yield {
        type: app.name,
        problem: `${what} has "tenant", and no app has "tenants"`,
        hint: 'Add "tenants" to the app.',
      }
    return
  }
  if (app === rival)
    yield {
      type: app.name,
      problem: `"${owner?.name}" has tenants too`,
      hint: 'Only one app of a service may have them.',
    }
  if (app === owner) yield* named(specProblems(app, spec, apps))
  yield* named(declarationProblems(app, spec))
  yield* ruleProblems(app, spec, new Map(tenantTableOf(spec, apps).types))
}

/** Each `any`, `all` and `none`, for `troupe check`. A route's is not known before the app starts. */
export function* crossings(app: App): Generator<Problem> {
  const all = operatorApps.has(app.name) ? [] : declarations(app)
  for (const word of ['all', 'any', 'none']) {
    const found = all.filter(([, tenant]) => tenant === word).map(([what]) => what)
    if (found.length > 0)
      yield {
        type: app.name,
        problem: `tenant: '${word}' is on ${found.join(', ')}`,
        hint: 'Make sure that each needs it.',
      }
  }
}

type Declaration = readonly [what: string, tenant: unknown, allowed: readonly unknown[]]

function declarations(app: App): Declaration[] {
  const shared = ['none', 'all']
  return [
    ...app.entities.map(
      ({ definition, tenant }) => [`the type "${definition.name}"`, tenant, shared] as const,
    ),
    ...[...app.singletons, ...app.perNode].map(
      ([path, { tenant }]) => [`the actor "${path}"`, tenant, shared] as const,
    ),
    ...app.rules.map(({ type, glob, tenant }) => [`a rule for "${type ?? glob}"`, tenant, ['any']] as const),
    ...gates(app).map(([what, { tenant }]) => [what, tenant, ['any', 'all']] as const),
  ]
}

function gates({ spec }: App): (readonly [what: string, gate: Gate])[] {
  return [
    ...(spec.commands ?? []).map((command) => [`the command "${command.name}"`, command] as const),
    ...Object.entries(spec.sockets ?? {}).flatMap(([path, socket]) =>
      'entity' in socket ? [] : [[`the socket "${path}"`, socket] as const],
    ),
  ]
}

function takesTenant({ role, tenant }: Gate, spec: TenantsSpec | undefined): boolean {
  return spec !== undefined && (tenant === 'any' || Object.hasOwn(spec.roles, role))
}

function* pathsWithoutTenant({ spec }: App, tenants: TenantsSpec | undefined): Generator<ExposureProblem> {
  for (const command of spec.commands ?? [])
    if (
      /:tenant\b/.test(command.http?.path ?? '') &&
      !('tenant' in command.parameters) &&
      !takesTenant(command, tenants)
    )
      yield {
        problem: `":tenant" in the HTTP path of "${command.name}" is not a parameter`,
        hint: "Add the parameter, or give the command a tenant's role.",
      }
}

function* specProblems(
  app: App,
  { entity, roles }: TenantsSpec,
  apps: readonly App[],
): Generator<ExposureProblem> {
  const own = app.entities.find(({ definition }) => definition === entity)
  if (own === undefined || own.tenant !== undefined || !compiled(entity).isDurable)
    yield {
      problem: `"${entity.name}" cannot be the tenants' entity`,
      hint: 'Make it with defineEntity, and list it in "entities" without "tenant".',
    }
  const global = new Set([
    'public',
    'user',
    ...operatorRoleNames,
    ...apps.flatMap(({ spec }) => Object.keys(spec.roles ?? {})),
  ])
  for (const [role, { includes = [] }] of Object.entries(roles)) {
    if (global.has(role))
      yield {
        problem: `the tenants' role "${role}" is also a global role`,
        hint: 'Give it another name, such as "owner" or "manager".',
      }
    for (const included of includes.filter((one) => !Object.hasOwn(roles, one)))
      yield {
        problem: `the tenants' role "${role}" includes "${included}", which is not one of their roles`,
        hint: `Use one of: ${Object.keys(roles).join(', ')}.`,
      }
  }
  for (const { definition } of app.spec.schedules ?? [])
    if (app.entities.some((one) => one.definition === definition && one.tenant === undefined))
      yield {
        problem: `it declares a schedule of "${definition.name}", which belongs to tenants`,
        hint: `List it as { definition, tenant: 'all' } if its job works in every tenant, and otherwise with tenant: 'none'.`,
      }
}

function* declarationProblems(app: App, spec: TenantsSpec): Generator<ExposureProblem> {
  for (const [what, tenant, allowed] of declarations(app))
    if (tenant !== undefined && !allowed.includes(tenant))
      yield { problem: `${what} has no valid "tenant"`, hint: `Use '${allowed.join("' or '")}'.` }
  for (const [what, { role, tenant }] of gates(app))
    if (tenant !== undefined && Object.hasOwn(spec.roles, role))
      yield {
        problem: `${what} has both the tenants' role "${role}" and "tenant"`,
        hint: 'Remove "tenant", or use a global role.',
      }
  for (const command of app.spec.commands ?? [])
    if (takesTenant(command, spec) && 'tenant' in command.parameters)
      yield {
        problem: `"${command.name}" declares the input "tenant", which Troupe adds`,
        hint: 'Remove it, and take "tenant" from the context.',
      }
}

function* ruleProblems(
  app: App,
  { roles }: TenantsSpec,
  types: ReadonlyMap<string, Placement>,
): Generator<Problem> {
  for (const { glob, role, tenant } of app.rules) {
    const [type = ''] = glob.split('/', 1)
    const isTenantRole = Object.hasOwn(roles, role)
    if (types.get(type) === 'tenant' && !isTenantRole && tenant === undefined)
      yield {
        type,
        problem: `a rule opens "${type}", which belongs to tenants, to the global role "${role}"`,
        hint: `Use one of the tenants' roles. To open it in every tenant, add tenant: 'any' to the rule.`,
      }
    else if (types.get(type) !== 'tenant' && (isTenantRole || tenant !== undefined))
      yield {
        type,
        problem: `a rule for "${glob}" depends on a tenant, and that path belongs to none`,
        hint: 'Use a global role without "tenant".',
      }
    else if (isTenantRole && tenant !== undefined)
      yield {
        type,
        problem: `a rule for "${type}" has both the tenants' role "${role}" and "tenant"`,
        hint: 'Remove "tenant".',
      }
  }
}
