// Closes a connection when the peer's certificate expires or is revoked.
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { SecureConnection } from '../secure-connection.ts'
import type { Refusals } from '../refusals.ts'
import type { SecureContexts } from './secure-contexts.ts'

export interface TrackedConnection extends Pick<SecureConnection, 'proven'> {
  abort(why: Error): void
  addEventListener(type: 'close', listener: () => void): void
}

/**
 * A backstop: owners normally replace a connection before expiry. A CA rotation alone closes nothing; connections
 * verified under the old CA stay open until their certificates expire.
 */
export class ConnectionExpiry {
  readonly #contexts: SecureContexts
  readonly #clock: Clock
  readonly #refusals: Refusals
  readonly #connections = new Map<TrackedConnection, Alarm>()

  constructor(contexts: SecureContexts, clock: Clock, refusals: Refusals) {
    this.#contexts = contexts
    this.#clock = clock
    this.#refusals = refusals
    contexts.watch(() => this.#dropRevoked())
  }

  track(connection: TrackedConnection): void {
    const leftMs = connection.proven.endsMs - this.#clock.wall()
    const end = (): void => this.#drop(connection, "the peer's certificate has expired")
    this.#connections.set(connection, this.#clock.alarm(this.#clock.now() + leftMs, end))
    connection.addEventListener('close', () => {
      this.#connections.get(connection)?.cancel()
      this.#connections.delete(connection)
    })
  }

  #dropRevoked(): void {
    for (const connection of this.#connections.keys()) {
      const { peer, serial } = connection.proven
      if (!this.#contexts.admits(peer, serial)) this.#drop(connection, 'the peer is no longer admitted')
    }
  }

  #drop(connection: TrackedConnection, reason: string): void {
    const why = new Error(reason)
    this.#refusals.add('certificate-dropped', connection.proven.peer, why)
    connection.abort(why)
  }
}
