// Stores and evaluates Cedar policies. Cedar is loaded only once there is a policy.
import { randomUUID } from 'node:crypto'
import { Fault } from 'troupe'
import { accountOf } from './accounts.ts'
import { checkName, oidcPrefix, quote, userKey } from './records.ts'
import { checkRoles } from './roles.ts'
import type * as CedarModule from '@cedar-policy/cedar-wasm/nodejs'
import { withUserIds } from './user-names.ts'
import type { AccessRequest, Caller, Node } from 'troupe'
import type { Records } from './records.ts'
import type { Replica } from './store/replica.ts'

type Cedar = typeof CedarModule

/** The longest Cedar policy text, in characters. */
const policyLengthMax = 65_536
/** Operators and brackets in one Cedar statement. Deeper expressions would overflow Cedar's stack. */
const policyOperatorsMax = 100
/** The deepest nesting of brackets in a Cedar statement. */
const policyDepthMax = 12

const rolePolicy = 'permit (principal, action, resource) when { context.hasRole };'

const entityTypes = ['User', 'Role', 'Action', 'Resource']

interface Entity {
  readonly type: string
  readonly id: string
}

export interface PolicyRequest extends AccessRequest {
  readonly project?: string | undefined
}

export interface Decision {
  readonly isAllowed: boolean
  /** The policies that decided. `roles` is the built-in one. */
  readonly reasons: readonly string[]
  readonly errors: readonly string[]
}

export class Policies {
  readonly #node: Node
  readonly #replica: Replica
  readonly #setId = randomUUID()
  readonly #forbidding = new Set<string>()
  #cedar: Promise<Cedar> | undefined
  #compiled = { version: -1, text: '' }

  constructor(node: Node, replica: Replica) {
    this.#node = node
    this.#replica = replica
  }

  async list(): Promise<{ name: string; text: string }[]> {
    return [...(await this.#replica.latest()).policies].map(([name, text]) => ({ name, text }))
  }

  /** Returns warnings about names that match nothing now, but may later. */
  async set(name: string, text: string): Promise<string[]> {
    checkName('policy', name)
    checkSize(name, text)
    const cedar = await this.#load()
    const entities = parse(cedar, name, text).flatMap(([, one]) => entitiesIn(cedar.policyToJson(one)))
    await this.#replica.update((records) => {
      for (const entity of entities) this.#checkCanMatch(name, entity, records)
      return [['policies', name, text]]
    })
    const warnings = await Promise.all(entities.map((entity) => this.#warning(entity)))
    return [...new Set(warnings.filter((warning) => warning !== undefined))]
  }

  /** Cedar accepts any name, so a forbid with a wrong one would silently forbid nothing. */
  #checkCanMatch(name: string, { type, id }: Entity, records: Records): void {
    const { users } = records
    if (!entityTypes.includes(type))
      throw invalid(name, `there is no type ${quote(type)}; use ${entityTypes.join(', ')}`)
    const user = type === 'User' ? accountOf(records, id) : undefined
    const spelling =
      [user?.login, user?.name].find((one) => one !== undefined && userKey(one) === userKey(id)) ?? id
    if (spelling !== id) throw invalid(name, `write the user ${quote(id)} as ${quote(spelling)}`)
    if (type !== 'Role' || id === 'public') return
    checkRoles(
      this.#node,
      [id],
      [...users.values()].flatMap(({ roles }) => roles),
    )
  }

  async #warning({ type, id }: Entity): Promise<string | undefined> {
    const isAccount = type === 'User' && (id.startsWith(oidcPrefix) || !id.includes(':'))
    if (isAccount && accountOf(this.#replica.records, id) === undefined)
      return `There is no user ${quote(id)}.`
    if (type !== 'Action' || /^(subscribe$|(message|route|socket|page) )/.test(id)) return undefined
    const command = await Promise.try(() => this.#node.apps.describe(id)).catch(() => undefined)
    return command === undefined ? `There is no command ${quote(id)}.` : undefined
  }

  remove(name: string): Promise<void> {
    return this.#replica.update(({ policies }) => {
      if (policies.has(name)) return [['policies', name]]
      throw new Fault('policy-unknown', `There is no policy ${quote(name)}`, {
        hint: 'Use a name from "policy list".',
      })
    })
  }

  /** @param caller with all the roles that its roles include */
  async decide(caller: Caller, request: PolicyRequest, hasRole: boolean): Promise<Decision> {
    const { policies } = await this.#replica.cached()
    if (policies.size === 0) return { isAllowed: hasRole, reasons: hasRole ? ['roles'] : [], errors: [] }
    const cedar = await this.#load()
    this.#compile(cedar)
    const answer = cedar.statefulIsAuthorized({
      ...cedarRequest(caller, request, hasRole),
      preparsedPolicySetId: this.#setId,
    })
    if (answer.type === 'failure')
      return { isAllowed: false, reasons: [], errors: answer.errors.map(({ message }) => message) }
    const { decision, diagnostics } = answer.response
    // Cedar skips a policy that fails to evaluate, so a typo in a forbid would otherwise grant access.
    const failed = diagnostics.errors.map(({ policyId }) => policyId).filter((id) => this.#forbidding.has(id))
    return {
      isAllowed: decision === 'allow' && failed.length === 0,
      reasons: failed.length > 0 ? failed : diagnostics.reason,
      errors: diagnostics.errors.map(({ policyId, error }) => `${policyId}: ${error.message}`),
    }
  }

  #load(): Promise<Cedar> {
    this.#cedar ??= import('@cedar-policy/cedar-wasm/nodejs')
    return this.#cedar
  }

  #compile(cedar: Cedar): void {
    const { version, records } = this.#replica
    if (version === this.#compiled.version) return
    const policies = Array.from(
      records.policies,
      ([name, source]) => [name, withAccountNames(records, withUserIds(records, source))] as const,
    )
    const text = JSON.stringify(policies)
    if (text !== this.#compiled.text) {
      const statements = policies.flatMap(([name, source]) => parse(cedar, name, source))
      const staticPolicies = { ...Object.fromEntries(statements), roles: rolePolicy }
      const answer = cedar.preparsePolicySet(this.#setId, { staticPolicies })
      if (answer.type === 'failure') throw invalid('set', answer.errors[0]?.message ?? '')
      this.#forbidding.clear()
      for (const [id, statement] of statements) {
        const parsed = cedar.policyToJson(statement)
        if (parsed.type === 'failure' || parsed.json.effect === 'forbid') this.#forbidding.add(id)
      }
    }
    this.#compiled = { version, text }
  }
}

function cedarRequest(caller: Caller, request: PolicyRequest, hasRole: boolean) {
  const [action, path, project] = [
    wellFormed(request.action),
    wellFormed(request.resource),
    wellFormed(request.project),
  ]
  const principal = { type: 'User', id: caller.id }
  const resource = { type: 'Resource', id: path }
  const message = action.startsWith('message ')
    ? action.slice('message '.length)
    : wellFormed(request.input?.['message'])
  return {
    principal,
    resource,
    action: { type: 'Action', id: action },
    context: { hasRole, action, message, role: request.role },
    entities: [
      {
        uid: principal,
        attrs: { name: cedarName(caller), kind: caller.kind, ...cedarProfile(caller) },
        parents: caller.roles.map((id) => ({ type: 'Role', id })),
      },
      { uid: resource, attrs: { path, project }, parents: [] },
    ],
  }
}

/** A policy that names a linked subject applies to its account. */
function withAccountNames(records: Records, text: string): string {
  return text.replaceAll(/"(oidc:[^"\\]*)"/g, (_, id: string) =>
    JSON.stringify(accountOf(records, id)?.name ?? id),
  )
}

/** The login name of a local account. The name that a provider gives is chosen by its user, so it does not count. */
function cedarName({ id, attributes }: Caller): string {
  return id.includes(':') ? id : wellFormed(attributes?.['name'] ?? id)
}

function cedarProfile({ attributes = {} }: Caller) {
  const claims = Object.entries(Object(attributes['claims']) as Record<string, unknown>).map(
    ([name, value]) => [name, Array.isArray(value) ? value.map(cedarScalar) : cedarScalar(value)] as const,
  )
  return {
    displayName: wellFormed(attributes['name']),
    email: wellFormed(attributes['email']),
    claims: Object.fromEntries(claims),
  }
}

/** Cedar has no fractions or null, and would read some objects as entities, so those become JSON text. */
function cedarScalar(value: unknown): string | number | boolean {
  if (typeof value === 'boolean' || (typeof value === 'number' && Number.isSafeInteger(value))) return value
  return wellFormed(typeof value === 'string' ? value : JSON.stringify(value))
}

function wellFormed(value: unknown): string {
  return typeof value === 'string' ? value.toWellFormed() : ''
}

function parse(cedar: Cedar, name: string, text: string): [id: string, statement: string][] {
  const answer = cedar.policySetTextToParts(text)
  if (answer.type === 'failure') {
    const [error] = answer.errors
    const before = Buffer.from(text).toString('utf8', 0, error?.sourceLocations?.[0]?.start ?? 0)
    throw invalid(name, `line ${before.split('\n').length}: ${error?.message}`)
  }
  if (answer.policy_templates.length > 0) throw invalid(name, 'templates are not supported')
  if (answer.policies.length === 0) throw invalid(name, 'it has no permit or forbid statement')
  return answer.policies.map((statement, index) => [`${name}#${index + 1}`, statement])
}

/** The entities that the JSON form of a statement names. */
function entitiesIn(json: unknown): Entity[] {
  if (typeof json !== 'object' || json === null) return []
  const { type, id, entity_type: tested } = json as Record<string, unknown>
  if (typeof type === 'string' && typeof id === 'string') return [{ type, id }]
  const isWrongTest = typeof tested === 'string' && !entityTypes.includes(tested)
  return isWrongTest ? [{ type: tested, id: '' }] : Object.values(json).flatMap(entitiesIn)
}

function checkSize(name: string, text: string): void {
  if (text.length > policyLengthMax) throw invalid(name, `it has more than ${policyLengthMax} characters`)
  for (const statement of text.replace(/"(?:[^"\\]|\\.)*"|\/\/[^\r\n]*/gs, '').split(';')) {
    const operators = statement.match(/&&|\|\||\b(?:if|when|unless)\b|[-+*.!()[\]{}]/g) ?? []
    if (operators.length > policyOperatorsMax)
      throw invalid(name, `a statement has more than ${policyOperatorsMax} operators`)
    let depth = 0
    for (const operator of operators) {
      depth += Number('([{'.includes(operator)) - Number(')]}'.includes(operator))
      if (depth > policyDepthMax) throw invalid(name, `it nests more than ${policyDepthMax} brackets`)
    }
  }
}

function invalid(name: string, problem: string): Fault {
  return new Fault('policy-invalid', `Cannot use the policy ${quote(name)}: ${problem}`, {
    hint: 'Write short Cedar statements, such as: forbid (principal, action == Action::"kill", resource);',
  })
}
