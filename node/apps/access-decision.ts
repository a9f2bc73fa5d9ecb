// The one decision whether a client may do something with an actor, a topic or a query, whatever the channel.
import { planQuery } from '../features/queries/index.ts'
import { hideIfNested } from '../../runtime/faults/nested-faults.ts'
import { escapeText } from '../../runtime/faults/escape.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { asRefusal, classifyAppFault } from '../../runtime/handlers/look-alikes.ts'
import { isThenable } from '../../runtime/base/thenable.ts'
import { changeRefused } from '../features/work-hold.ts'
import { bodyOfWorkflow } from '../features/workflows/workflow.ts'
import { tenantIn, withScope } from '../../runtime/cell/tenants/scope.ts'
import { checkTenantId, isTenantId } from '../../runtime/contracts/tenant-key.ts'
import type { MarkRef } from './self-checks.ts'
import type { QueryAccess } from '../features/queries/index.ts'
import type { Timers } from '../../runtime/contracts/clock.ts'
import type { Caller } from '../commands/framework/access.ts'
import type { AccessAttempt, AccessContext, QueryContext, Rule } from './access-rules.ts'
import type { AppNode } from './app-node.ts'
import type { Scope } from '../../runtime/cell/tenants/scope.ts'
import type { TenantEntry } from './tenants/tenants.ts'

/** How long an app's access rule may take before the request is refused. */
export const accessRuleMsMax = 10_000

export interface ClientAttempt {
  readonly caller: Caller
  readonly operation: Exclude<AccessAttempt['operation'], 'query'>
  /** An actor's path, or a topic. */
  readonly path: string
  readonly message?: { readonly action: 'ask' | 'tell'; readonly name: string; readonly payload: unknown }
  /** A presence that does not come through the endpoint which authenticates the type's clients. */
  readonly isSecondDoor?: boolean
  /** Called if a rule consults the very entity that the attempt is about. */
  readonly onSelfReference?: MarkRef | undefined
  /** For an actor of a tenant: gets the caller with its roles there. */
  readonly onEntry?: ((caller: Caller) => void) | undefined
}

/** The rules that offer an operation to anybody. */
export function rulesFor(node: AppNode, { operation, path, message, isSecondDoor }: ClientAttempt): Rule[] {
  const offers = (rule: Rule): boolean => {
    if (isSecondDoor === true && rule.seats !== true) return false
    if (message?.name === 'signal' && (rule.signals !== undefined || isRun(node, path)))
      return rule.signals?.includes((Object(message.payload) as { name: string }).name) === true
    if (operation === 'message') return rule.messages?.includes(message?.name ?? '') === true
    return operation === 'events' ? (rule.events ?? []).length > 0 : rule[operation] === true
  }
  return allRules(node).filter((rule) => offers(rule) && rule.pattern.test(path))
}

function isRun({ entityManager }: AppNode, path: string): boolean {
  const definition = entityManager.register.find(path)?.definition
  return definition !== undefined && bodyOfWorkflow(definition) !== undefined
}

/**
 * The first rule that allows is the one that counts, so this order must not depend on the app's. A rule that needs no seat
 * comes first. A public rule comes late, because policies do not apply to it.
 */
function byPrecedence(a: Rule, b: Rule): number {
  return (
    Number(a.presence === true) - Number(b.presence === true) ||
    Number(a.role === 'public') - Number(b.role === 'public') ||
    Number(a.allows !== undefined) - Number(b.allows !== undefined) ||
    Number(a.role > b.role) - Number(a.role < b.role)
  )
}

/**
 * Applies roles, rules and policies. Operators need no rule, since they can read and change any actor anyway.
 * @returns the rules that allow it; none for an operator
 * @throws {Fault} `auth-required` `access-denied` `service-unavailable`, or what a rule throws
 */
export async function decide(node: AppNode, given: ClientAttempt): Promise<Rule[]> {
  const { access, tenants } = node.apps
  const { tenancy } = node.runtime.host
  const tenant = tenancy?.tenantAt(given.path)
  const entry = tenant === undefined ? undefined : await tenants?.enter(given.caller, tenant)
  if (entry !== undefined) given.onEntry?.(entry.caller)
  const attempt = entry === undefined ? given : { ...given, caller: entry.caller }
  const { caller, operation, path, message } = attempt
  // The message that creates a tenant finds none.
  const mayCreate =
    entry?.status === 'unknown' && isTenantId(tenant) && tenancy?.isTenantEntity(path) === true
  if (caller.kind === 'system') return []
  if (node.isHoldingWork && mayChange(node, attempt) && !access.hasRole(caller, 'operate'))
    throw changeRefused()
  const candidates = rulesFor(node, attempt)
    .filter((rule) => access.hasRole(caller, rule.role) && holdsIn(node, rule, entry, mayCreate))
    .toSorted(byPrecedence)
  const coded = candidates.find(({ allows }) => allows !== undefined)
  const allowing =
    coded === undefined
      ? candidates.slice(0, operation === 'events' ? undefined : 1)
      : await counted(
          node,
          { rule: coded, caller, path, isMessage: operation === 'message' },
          () => allowingRules(node, { ...attempt, message: message?.name }, candidates),
          (rules) => rules.length === 0,
        )
  const role = allowing[0]?.role
  const named = message && (role === undefined ? message.action : `message ${message.name}`)
  await access.authorize(
    caller,
    {
      action: named ?? (operation === 'topic' ? 'subscribe' : operation),
      role: role ?? 'operate',
      resource: path,
      input: message && { actor: path, message: message.name, payload: message.payload },
    },
    role === undefined ? refusalOf(node, attempt, candidates) : undefined,
  )
  return allowing
}

/** In a tenant, a global role counts only where the rule says so. That includes a rule whose pattern matches several types. */
function holdsIn({ apps }: AppNode, rule: Rule, entry: TenantEntry | undefined, mayCreate = false): boolean {
  const isTenantRole = apps.access.tenantRoleNames.has(rule.role)
  if (entry === undefined) return !isTenantRole && rule.tenant === undefined
  return isTenantRole || (rule.tenant === 'any' && (entry.status === 'exists' || mayCreate))
}

function mayChange(node: AppNode, { operation, path, message }: ClientAttempt): boolean {
  if (message === undefined) return operation === 'presence'
  const readOnly = isRun(node, path)
    ? ['status', 'details', 'ended']
    : (node.entityManager.register.find(path)?.definition ?? node.runtime.cellAt(path)?.definition)?.spec
        .readOnly
  return readOnly?.includes(message.name) !== true
}

/** What a rule's `allows` is asked about. */
type Question = Omit<AccessAttempt, 'key' | 'entity' | 'tenant'> &
  Pick<ClientAttempt, 'path' | 'onSelfReference'>

/** Returns a promise only if a rule does, since this runs for each request. */
function allowingRules(
  node: AppNode,
  question: Question,
  candidates: readonly Rule[],
  found: Rule[] = [],
): Rule[] | Promise<Rule[]> {
  const rule = candidates[0]
  // Each rule opens events of its own.
  const needsAll = question.operation === 'events'
  if (rule === undefined || (found.length > 0 && !needsAll)) return found
  const continueWith = (isAllowed: boolean): Rule[] | Promise<Rule[]> =>
    allowingRules(node, question, candidates.slice(1), isAllowed ? [...found, rule] : found)
  // A rule that throws refuses, but a later rule may still allow.
  const continueAfter = async (error: unknown): Promise<Rule[]> => {
    const others = needsAll ? [] : await continueWith(false)
    if (others.length === 0) throw error
    return others
  }
  let answer: boolean | Promise<boolean>
  try {
    answer = rule.allows === undefined || asks(node, rule, question)
  } catch (error) {
    return continueAfter(error)
  }
  return typeof answer === 'boolean' ? continueWith(answer) : answer.then(continueWith, continueAfter)
}

/** Runs the app's part of a decision as one operation, so that a rule that throws or denies everybody is noticed. */
async function counted<T>(
  { runtime: { host } }: AppNode,
  {
    rule,
    caller,
    path,
    isMessage,
  }: { readonly rule: Rule; readonly caller: Caller; readonly path: string; readonly isMessage?: boolean },
  run: () => T | Promise<T>,
  isDenial?: (result: T) => boolean,
): Promise<T> {
  const operation = host.operations.begin(`${rule.type ?? rule.glob} rule`, '(rule)', path)
  try {
    const running = run()
    const result = running instanceof Promise ? await running : running
    operation.end(
      isDenial?.(result) === true
        ? { code: 'access-denied', message: `The rule has refused ${caller.id}` }
        : undefined,
    )
    return result
  } catch (error) {
    operation.end(
      Fault.wrap(error, 'request-failed', `Cannot check the access to "${escapeText(path, 100)}"`),
    )
    hideIfNested(error)
    // A refused watch must lose its value.
    if (isMessage !== true) throw asRefusal(error)
    classifyAppFault(error, host, path)
    throw error
  }
}

/** Only an operator is told of the missing role, which nobody should grant to an app's user. */
function refusalOf(node: AppNode, attempt: ClientAttempt, rules: readonly Rule[]): string | undefined {
  const { caller, operation, path, message } = attempt
  const actor = escapeText(path, 100)
  if (rules.length > 0) return `is refused by the app's rule for "${actor}"`
  if (node.apps.access.hasRole(caller, 'view')) return undefined
  const tenant = node.runtime.host.tenancy?.tenantAt(path)
  if (tenant !== undefined && rulesFor(node, attempt).length > 0) return lacksRoleIn(tenant)
  const missing = `has no access rule for "${escapeText(message?.name ?? operation, 100)}" of "${actor}"`
  if (message === undefined) return missing
  const { name } = Object(message.payload) as { name?: unknown }
  return message.name === 'signal' && typeof name === 'string' && isRun(node, path)
    ? `has no access rule for the signal "${escapeText(name, 100)}" of "${actor}"; a rule must list it in "signals"`
    : `${missing}; a rule must list it in "messages"`
}

function lacksRoleIn(tenant: string): string {
  return `has no role in the tenant "${escapeText(tenant, 120)}" that allows it`
}

/** Undefined for a shared type, and for an operator who queries all tenants. @throws {Fault} `argument-missing` `argument-invalid` */
export async function enterForQuery(
  { apps, runtime }: AppNode,
  caller: Caller,
  { type, tenant }: { readonly type: string; readonly tenant: unknown },
): Promise<TenantEntry | undefined> {
  const isOpened = apps.rules.some((rule) => rule.type === type)
  if (!isOpened || runtime.host.tenancy?.placementOf(type) !== 'tenant') return undefined
  if (tenant === undefined && apps.access.hasRole(caller, 'view')) return undefined
  return await apps.tenants?.enter(caller, checkTenantId(tenant, `query "${escapeText(type, 100)}"`))
}

/**
 * The caller gets the rows that any of its rules allows. Unless one of them allows all rows, they narrow the query in
 * the same way, or else their app has not started.
 * @throws {Fault} as `decide`
 */
export async function decideQuery(
  node: AppNode,
  caller: Caller,
  type: string,
  entry?: TenantEntry,
): Promise<QueryAccess> {
  const { access } = node.apps
  const scope: Scope | undefined =
    entry === undefined
      ? node.runtime.host.tenancy?.scopeAt(`${type}/`)
      : { kind: 'tenant', tenant: entry.tenant }
  const rules = allRules(node)
    .filter(
      (one) =>
        one.type === type &&
        (one.query ?? false) !== false &&
        caller.kind !== 'system' &&
        access.hasRole(caller, one.role) &&
        holdsIn(node, one, entry),
    )
    .toSorted(byPrecedence)
  const unchecked = rules.filter(({ allows }) => allows === undefined)
  const rule = unchecked.find(({ query }) => query === true) ?? unchecked[0] ?? rules[0]
  await access.authorize(
    caller,
    {
      action: rule ? `query ${type}` : 'query',
      role: rule?.role ?? 'view',
      resource: type,
    },
    entry !== undefined && allRules(node).some((one) => one.type === type && (one.query ?? false) !== false)
      ? lacksRoleIn(entry.tenant)
      : `has no access rule for queries of "${escapeText(type, 100)}"; a rule must have "query"`,
  )
  const narrow = rule?.query
  const narrowed =
    rule !== undefined && typeof narrow === 'function'
      ? await counted(node, { rule, caller, path: type }, async () =>
          checkedScope(
            type,
            await inTime(
              node.runtime.host.clock,
              accessRuleMsMax,
              withScope(scope, () => narrow(contextOf(node, caller, tenantIn(scope)))),
            ),
          ),
        )
      : {}
  return {
    scope: narrowed,
    mayShow:
      rule?.allows &&
      ((path) =>
        counted(
          node,
          { rule, caller, path },
          async () =>
            (await allowingRules(node, { caller, operation: 'query', message: undefined, path }, rules))
              .length > 0,
        )),
  }
}

/** Blames the rule for what its function has returned, and not the caller's query. @throws {Fault} `query-invalid` */
function checkedScope(type: string, scope: unknown): unknown {
  try {
    // A function that returns nothing must fail the query, and not widen it.
    planQuery(type, {}, scope ?? null)
    return scope
  } catch (error) {
    if (!Fault.is(error)) throw error
    throw new Fault(
      'query-invalid',
      `Cannot use the result of the "query" function in the access rule for "${type}". ${error.message}`,
      {
        hint: 'Return conditions as for "where", or throw a Fault to refuse the caller.',
      },
    )
  }
}

/** A decision that hangs refuses, with a fault after which the client may try again. @throws {Fault} `service-unavailable` */
export async function inTime<T>(timers: Timers, limitMs: number, decision: T | PromiseLike<T>): Promise<T> {
  if (!isThenable(decision)) return decision
  const late = Promise.withResolvers<never>()
  const alarm = timers.alarm(timers.now() + limitMs, () => late.reject(checkTooSlow(limitMs)))
  return await Promise.race([decision, late.promise]).finally(() => alarm.cancel())
}

export function checkTooSlow(limitMs: number): Fault {
  return new Fault('service-unavailable', `Cannot check the access within ${limitMs} ms`, {
    hint: "Retry, or look at what the app's rule waits for.",
  })
}

function allRules({ apps }: AppNode): readonly Rule[] {
  // Without its apps' rules, the node would refuse for good what another node allows.
  if (apps.isStopped)
    throw new Fault('node-draining', 'Cannot check the access: the node is stopping', {
      hint: 'Retry on another node.',
    })
  return apps.rules
}

function asks(
  node: AppNode,
  { allows }: Rule,
  { caller, operation, message, path, onSelfReference }: Question,
): boolean | Promise<boolean> {
  const entity: AccessContext['entity'] = (definition, key) => {
    const ref = node.entity(definition, key)
    return ref.path === path && onSelfReference !== undefined ? onSelfReference(ref) : ref
  }
  const scope = node.runtime.host.tenancy?.scopeAt(path)
  const answer = withScope(scope, () =>
    allows?.({ caller, tenant: tenantIn(scope), operation, message, entity }, path),
  )
  return isThenable(answer)
    ? inTime(node.runtime.host.clock, accessRuleMsMax, answer).then((settled) => settled === true)
    : answer === true
}

function contextOf(node: AppNode, caller: Caller, tenant: string): QueryContext {
  return {
    caller,
    tenant,
    entity: (definition, key) => node.entity(definition, key),
    query: (definition, query) => node.query(definition, query),
  }
}
