// Closes a connection when the peer's certificate expires or is revoked.
import type { Alarm, Clock } from '../../runtime/clock.ts'
import type { Carrier } from './carrier.ts'
import type { Refusals } from './refusals.ts'
import type { SecureContexts } from './secure-contexts.ts'

export interface Tenant extends Carrier {
  abort(why: Error): void
  addEventListener(type: 'close', listener: () => void): void
}

/**
 * A backstop: owners normally replace a connection before expiry. A CA rotation alone closes nothing; connections
 * verified under the old CA stay open until their certificates expire.
 */
export class Tenures {
  readonly #contexts: SecureContexts
  readonly #clock: Clock
  readonly #refusals: Refusals
  readonly #tenants = new Map<Tenant, Alarm>()

  constructor(contexts: SecureContexts, clock: Clock, refusals: Refusals) {
    this.#contexts = contexts
    this.#clock = clock
    this.#refusals = refusals
    contexts.watch(() => this.#look())
  }

  begin(tenant: Tenant): void {
    const leftMs = tenant.proven.endsMs - this.#clock.wall()
    const end = (): void => this.#drop(tenant, "the peer's certificate has expired")
    this.#tenants.set(tenant, this.#clock.alarm(this.#clock.now() + leftMs, end))
    tenant.addEventListener('close', () => {
      this.#tenants.get(tenant)?.cancel()
      this.#tenants.delete(tenant)
    })
  }

  #look(): void {
    for (const tenant of this.#tenants.keys()) {
      const { peer, serial } = tenant.proven
      if (!this.#contexts.admits(peer, serial)) this.#drop(tenant, 'the peer is no longer admitted')
    }
  }

  #drop(tenant: Tenant, reason: string): void {
    const why = new Error(reason)
    this.#refusals.add('certificate-dropped', tenant.proven.peer, why)
    tenant.abort(why)
  }
}
