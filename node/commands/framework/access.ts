// Callers, roles, and the one authorization check and audit trail that every transport uses.
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { Role } from './signature.ts'
import type { Scope } from '../../../runtime/cell/tenants/scope.ts'

/** Who makes a request. `system` is the node's own code or its administrator token, and passes every check. */
export interface Caller {
  readonly id: string
  readonly roles: readonly string[]
  readonly kind: 'anonymous' | 'system' | 'user' | 'token'
  readonly attributes?: Readonly<Record<string, unknown>> | undefined
  /** Set for a tenant's token. Its `roles` then hold only in this tenant, and it has no global role, not even `user`. */
  readonly tenant?: string | undefined
}

/** An authorized request. */
export interface Admission {
  /** With its roles in the request's tenant. */
  readonly caller: Caller
  /** Undefined on a node without tenants, and for a built-in command. */
  readonly scope?: Scope | undefined
}

/** Not a member of `Caller`, so that no login can claim them, and no copy takes them to another tenant. */
const tenantRoles = new WeakMap<Caller, readonly string[]>()

/** Returns a copy of the caller for one request in one tenant. */
export function withTenantRoles(caller: Caller, roles: readonly string[]): Caller {
  const entered = { ...caller }
  tenantRoles.set(entered, Object.freeze(roles))
  return entered
}

export function tenantRolesOf(caller: Caller): readonly string[] {
  return tenantRoles.get(caller) ?? []
}

export interface AccessRequest {
  /** A command name, `route METHOD PATH`, `socket PATH`, `message NAME` or `subscribe`. */
  readonly action: string
  readonly role: Role
  /** The actor path or topic, if there is one. */
  readonly resource?: string | undefined
  /** A command's input, before validation. */
  readonly input?: Readonly<Record<string, unknown>> | undefined
}

/** Supplied by an app that manages users. */
export interface AuthProvider {
  /** Returns undefined for an invalid token. Called for every request, so it should cache. */
  authenticate(token: string): Caller | undefined | Promise<Caller | undefined>
  /** Makes the final decision. Not called for public requests, or for anonymous and system callers. */
  authorize?(caller: Caller, request: AccessRequest, hasRole: boolean): boolean | Promise<boolean>
  /** What audit events record in place of a parameter that names a user. @internal */
  auditedId?(name: string): string | undefined
  /** For `doctor`. @internal */
  warnings?(): Promise<readonly { readonly message: string; readonly hint: string }[]>
  /** The long-lived token that expires next and has no successor, for `doctor` and the metrics. */
  nextTokenExpiry?(): Promise<{ readonly name: string; readonly expiresAt: number } | undefined>
}

export interface AuditEvent {
  /** Milliseconds since 1970. */
  readonly at: number
  readonly node: string
  /** The caller's id. */
  readonly caller: string
  readonly action: string
  readonly outcome: 'ok' | 'denied' | 'failed'
  readonly resource?: string
  readonly details?: Readonly<Record<string, unknown>>
}

/** A high-risk command that is about to run. Its audit event has the same `details.attempt`. */
export type AuditIntent = Omit<AuditEvent, 'outcome'>

/** An event to record. The caller defaults to the system, and the outcome to `ok`. */
export interface AuditEntry {
  readonly action: string
  readonly caller?: Caller | string | undefined
  readonly outcome?: AuditEvent['outcome'] | undefined
  readonly resource?: string | undefined
  readonly details?: Readonly<Record<string, unknown>> | undefined
}

export interface RoleSpec {
  readonly summary: string
  /** Roles that holders of this role also have. */
  readonly includes?: readonly Role[]
}

/** The built-in roles and those of the running apps. */
export interface Roles {
  /** Every role that can be granted. */
  list(): (RoleSpec & { readonly name: string })[]
  /** A caller's roles, with all that they include. */
  of(caller: Caller): Set<string>
  /** Ignores policies; `app.authorize` applies them. */
  has(caller: Caller, role: Role): boolean
}

export function rolesOf(access: Access): Roles {
  return {
    list: () => access.roles.map((name) => ({ name, summary: '', ...access.roleSpec(name) })),
    of: (caller) => access.rolesOf(caller),
    has: (caller, role) => access.hasRole(caller, role),
  }
}

export const anonymous: Caller = { id: 'anonymous', roles: [], kind: 'anonymous' }
export const system: Caller = { id: 'system', roles: ['admin'], kind: 'system' }

const builtInRoles: Readonly<Record<string, RoleSpec>> = {
  view: { summary: 'reads actors and the cluster' },
  trace: { summary: 'traces messages', includes: ['view'] },
  operate: { summary: 'controls actors', includes: ['trace'] },
  admin: { summary: 'has every role' },
}

export const operatorRoleNames: readonly string[] = Object.keys(builtInRoles)

export class Access {
  provider: AuthProvider | undefined
  /** The roles that hold in one tenant. A global role of such a name counts for nothing. */
  tenantRoleNames: ReadonlySet<string> = new Set()
  readonly #roles = new Map(Object.entries(builtInRoles))
  readonly #listeners = new Set<(event: AuditEvent) => void>()
  readonly #intentRecorders = new Set<(event: AuditIntent) => unknown>()
  #attempts = 0
  readonly #nodeName: string
  readonly #now: () => number

  constructor(nodeName: string, now: () => number) {
    this.#nodeName = nodeName
    this.#now = now
  }

  /** The names of the roles that can be granted. */
  get roles(): string[] {
    return [...this.#roles.keys()]
  }

  roleSpec(name: string): RoleSpec | undefined {
    return this.#roles.get(name)
  }

  /** The first definition of a name wins, so that an app cannot widen another's role. */
  defineRole(name: string, spec: RoleSpec): void {
    if (!this.#roles.has(name)) this.#roles.set(name, spec)
  }

  /** A caller's roles, with all that they include. */
  rolesOf(caller: Caller): Set<string> {
    if (caller.kind === 'anonymous') return new Set(['public'])
    if (caller.tenant !== undefined) return new Set(['public', ...tenantRolesOf(caller)])
    const roles = new Set(['public', 'user', ...caller.roles])
    for (const role of roles) {
      const included = role === 'admin' ? this.roles : (this.#roles.get(role)?.includes ?? [])
      for (const one of included) roles.add(one)
    }
    for (const role of this.tenantRoleNames) if (!tenantRolesOf(caller).includes(role)) roles.delete(role)
    for (const role of tenantRolesOf(caller)) roles.add(role)
    return roles
  }

  hasRole(caller: Caller, role: Role): boolean {
    if (role === 'public' || caller.kind === 'system') return true
    const isGlobal =
      caller.kind !== 'anonymous' && caller.tenant === undefined && !this.tenantRoleNames.has(role)
    if (isGlobal && (role === 'user' || caller.roles.includes(role))) return true
    const roles = this.rolesOf(caller)
    return roles.has(role) || roles.has('admin')
  }

  /** @param refusal what to say in place of the missing role @throws {Fault} `auth-required` `access-denied` */
  async authorize(caller: Caller, request: AccessRequest, refusal?: string): Promise<void> {
    const { action, role, resource } = request
    if (role === 'public' || caller.kind === 'system') return
    const attempt = `Cannot run "${escapeText(action, 100)}"`
    // Not audited, because anyone could fill the audit log that way.
    if (caller.kind === 'anonymous') {
      throw new Fault('auth-required', `${attempt}: the token is missing, invalid or expired`, {
        hint: 'Log in, send "Authorization: Bearer TOKEN", or set TROUPE_TOKEN.',
      })
    }
    const hasRole = this.hasRole(caller, role)
    const { provider } = this
    if (provider?.authorize === undefined ? hasRole : await provider.authorize(caller, request, hasRole))
      return
    this.audit({ caller, action, resource, outcome: 'denied' })
    const reason = hasRole ? 'is denied by a policy' : (refusal ?? `does not have the role "${role}"`)
    throw new Fault('access-denied', `${attempt}: "${escapeText(caller.id, 100)}" ${reason}`, {
      hint: 'Ask an administrator for access.',
    })
  }

  /** Whether anything receives audit events. */
  get isAudited(): boolean {
    return this.#listeners.size > 0
  }

  /** Returns a function that removes the listener. */
  onAudit(listener: (event: AuditEvent) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** Returns a function that removes the recorder. */
  onIntent(recorder: (event: AuditIntent) => unknown): () => void {
    this.#intentRecorders.add(recorder)
    return () => void this.#intentRecorders.delete(recorder)
  }

  /** An ID for one run of a command, unique on this node. Undefined if nothing records intents. */
  newAttempt(): string | undefined {
    return this.#intentRecorders.size === 0 ? undefined : `${Math.floor(this.#now())}-${++this.#attempts}`
  }

  /** Waits for every recorder, and rejects if one does. */
  async recordIntent(
    { action, resource }: AccessRequest,
    caller: Caller,
    details: Readonly<Record<string, unknown>>,
  ): Promise<void> {
    const event = { at: Math.floor(this.#now()), node: this.#nodeName, caller: caller.id, action, details }
    for (const record of this.#intentRecorders)
      await record(resource === undefined ? event : { ...event, resource })
  }

  audit({ action, caller = system, outcome = 'ok', resource, details }: AuditEntry): void {
    if (!this.isAudited) return
    const event: AuditEvent = {
      at: Math.floor(this.#now()),
      node: this.#nodeName,
      caller: typeof caller === 'string' ? caller : caller.id,
      action,
      outcome,
      ...(resource === undefined ? {} : { resource }),
      ...(details === undefined ? {} : { details }),
    }
    for (const listener of this.#listeners) listener(event)
  }
}
