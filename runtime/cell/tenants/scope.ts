// The scope of running code: one tenant, none or all. It follows the code across `await`, and into what it leaves behind.
import { AsyncLocalStorage } from 'node:async_hooks'

export interface TenantScope {
  readonly kind: 'tenant'
  readonly tenant: string
  /** Set while the tenant's entity has stored nothing. It looks again, and resolves with whether the tenant exists. */
  awaitsCreation?: (() => Promise<boolean>) | undefined
}

export type Scope = TenantScope | { readonly kind: 'none' } | { readonly kind: 'all' }

export const noTenant: Scope = { kind: 'none' }
export const allTenants: Scope = { kind: 'all' }

const scopes = new AsyncLocalStorage<Scope>()

/** The scope that a command, a route or a rule has set. An actor's own code has none here, since its path decides. */
export function declaredScope(): Scope | undefined {
  return scopes.getStore()
}

/** Without a scope, as on a node without tenants, it only calls `run`. */
export function withScope<T>(scope: Scope | undefined, run: () => T): T {
  return scope === undefined ? run() : scopes.run(scope, run)
}

/** For Troupe's own work on behalf of code whose request has already been checked. */
export function inAllTenants<T>(host: { readonly tenancy: unknown }, run: () => T): T {
  return host.tenancy === undefined ? run() : scopes.run(allTenants, run)
}

/** An emitter calls its listeners in the context of whoever emits, so they would otherwise leave the scope. */
export function emitInScope(emitter: { emit(...args: never[]): boolean }, scope: Scope): void {
  const emit = emitter.emit.bind(emitter)
  emitter.emit = (...args) => scopes.run(scope, emit, ...args)
}

/** Empty outside a tenant. */
export function tenantIn(scope: Scope | undefined): string {
  return scope?.kind === 'tenant' ? scope.tenant : ''
}
