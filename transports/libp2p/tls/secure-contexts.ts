// Builds a node's TLS contexts from its credentials and rebuilds them on rotation.
import { createSecureContext } from 'node:tls'
import {
  apartProtocol,
  clientOptions,
  joinContextOptions,
  peerProtocol,
  serverOptions,
} from '../identity/tls-options.ts'
import { verifyLeaf } from '../identity/verify-peer.ts'
import { certificateFromPem } from '../identity/certificate-reader.ts'
import { thrownError } from '../thrown-error.ts'
import type { ConnectionOptions, SecureContext, SecureContextOptions, TlsOptions } from 'node:tls'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { PeerId } from '../../../runtime/contracts/transport.ts'
import type { Credentials, CredentialSource } from '../credentials.ts'
import type { PeerCheck } from '../identity/verify-peer.ts'

export interface ContextsInit {
  readonly source: CredentialSource
  readonly clock: Clock
  readonly isApart?: boolean | undefined
  /** Called when new credentials are unusable. The previous ones stay in use. */
  refused(error: Error): void
}

/** Changes affect only new connections. */
export class SecureContexts {
  /** The ALPN protocol between members. */
  readonly protocol: string
  readonly #source: CredentialSource
  readonly #clock: Clock
  readonly #refused: (error: Error) => void
  readonly #stopWatching: () => void
  readonly #listeners = new Set<() => void>()
  #credentials: Credentials
  #client: SecureContext

  constructor({ source, clock, isApart, refused }: ContextsInit) {
    this.protocol = isApart === true ? apartProtocol : peerProtocol
    this.#source = source
    this.#clock = clock
    this.#refused = refused
    this.#credentials = source.current
    this.#client = createSecureContext(clientOptions(this.#credentials))
    this.#stopWatching = source.watch(() => this.#renew())
  }

  get cluster(): string {
    return this.#credentials.cluster
  }

  /** All dials share the parsed context until the credentials change. */
  client(): ConnectionOptions {
    return {
      ...clientOptions(this.#credentials),
      ALPNProtocols: [this.protocol],
      secureContext: this.#client,
    }
  }

  server(options: { readonly takesJoiners: boolean }): TlsOptions {
    const server = serverOptions(this.#credentials, options)
    return this.protocol === peerProtocol ? server : { ...server, ALPNProtocols: [this.protocol] }
  }

  /** The context served to joining nodes, which includes the CA certificate. */
  forJoiners(): SecureContextOptions {
    return joinContextOptions(this.#credentials, this.#ownRoot())
  }

  check(expected: PeerId | undefined): PeerCheck {
    return { cluster: this.cluster, expected, admits: (peer, serial) => this.#source.admits(peer, serial) }
  }

  admits(peer: PeerId, serial: string): boolean {
    return this.#source.admits(peer, serial)
  }

  /** Subscribes to changes. Returns the unsubscribe function. */
  watch(changed: () => void): () => void {
    this.#listeners.add(changed)
    return () => this.#listeners.delete(changed)
  }

  close(): void {
    this.#stopWatching()
    this.#listeners.clear()
  }

  #renew(): void {
    const { current } = this.#source
    try {
      const client =
        current === this.#credentials ? this.#client : createSecureContext(clientOptions(current))
      this.#credentials = current
      this.#client = client
    } catch (error) {
      this.#refused(thrownError(error))
    }
    for (const listener of this.#listeners) listener()
  }

  /** The root that signed this node's certificate. There are two roots during a CA rotation. */
  #ownRoot(): string {
    const { certificate, cluster, roots } = this.#credentials
    const leaf = certificateFromPem(certificate)
    const check = { cluster, nowMs: this.#clock.wall(), admits: () => true }
    const own = roots.find((root) => {
      try {
        verifyLeaf(leaf, { ...check, roots: [root] })
        return true
      } catch {
        return false
      }
    })
    return own ?? roots[0] ?? ''
  }
}
