// A node's current certificate, trusted roots and revocations, observable by its transports.
import { pemOf } from '../../../transports/libp2p/identity/certificate-reader.ts'
import { makeLeaf } from './leaf.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { PeerId } from '../../../runtime/contracts/transport.ts'
import type { IdentityKey } from '../../../transports/libp2p/identity/identity-key.ts'
import type { Credentials, CredentialSource } from '../../../transports/libp2p/credentials.ts'
import type { Leaf } from './leaf.ts'
import type { Revocation } from './revocations.ts'

export interface NodeCredentialsOptions {
  readonly clock: Clock
  readonly cluster: string
  readonly identity: IdentityKey
  readonly leaf: Leaf
  /** In PEM, that of the authority which signs now first. */
  readonly roots: readonly string[]
  readonly revocations?: readonly Revocation[]
}

/** Each update replaces the previous leaf, roots or revocation list. */
export class NodeCredentials implements CredentialSource {
  readonly peer: PeerId
  readonly identityKey: Uint8Array
  readonly #clock: Clock
  readonly #cluster: string
  readonly #watchers = new Set<{ readonly changed: () => void }>()
  #leaf: Leaf
  #roots: readonly string[]
  #current: Credentials
  #revoked: ReadonlySet<string>

  constructor(options: NodeCredentialsOptions) {
    const { clock, cluster, identity, leaf, roots, revocations = [] } = options
    this.peer = identity.peer
    this.identityKey = identity.protobuf()
    this.#clock = clock
    this.#cluster = cluster
    this.#leaf = leaf
    this.#roots = roots
    this.#revoked = revokedNames(revocations)
    this.#current = this.#build()
  }

  /** May hold an expired certificate, which peers reject; see `isExpired`. */
  get current(): Credentials {
    return this.#current
  }

  get leaf(): Leaf {
    return this.#leaf
  }

  get roots(): readonly string[] {
    return this.#roots
  }

  /** An expired certificate must be renewed before the node can connect. */
  get isExpired(): boolean {
    return this.#clock.wall() >= this.#leaf.endsMs
  }

  admits(peer: PeerId, serial: string): boolean {
    return !this.#revoked.has(`peer-${peer}`) && !this.#revoked.has(`serial-${serial}`)
  }

  watch(changed: () => void): () => void {
    const watcher = { changed }
    this.#watchers.add(watcher)
    return () => void this.#watchers.delete(watcher)
  }

  /**
   * Installs a new leaf and its roots.
   * @throws {Fault} `certificate-expired` expired or not yet valid · those of `makeLeaf`
   */
  install(leaf: Leaf, roots: readonly string[] = this.#roots): void {
    const nowMs = this.#clock.wall()
    makeLeaf(leaf.key, leaf.certificate, { cluster: this.#cluster, peer: this.peer, roots, nowMs })
    this.#leaf = leaf
    this.#roots = roots
    this.#current = this.#build()
    this.#notify()
  }

  /**
   * Replaces the trusted roots.
   * @param roots in PEM
   */
  setRoots(roots: readonly string[]): void {
    this.#roots = roots
    this.#current = this.#build()
    this.#notify()
  }

  /** Replaces the revocation list. Watchers recheck their connections with `admits`. */
  revoke(revocations: readonly Revocation[]): void {
    this.#revoked = revokedNames(revocations)
    this.#notify()
  }

  #build(): Credentials {
    return {
      cluster: this.#cluster,
      key: pemOf(this.#leaf.key.pkcs8(), 'PRIVATE KEY'),
      certificate: pemOf(this.#leaf.certificate, 'CERTIFICATE'),
      roots: this.#roots,
      endsMs: this.#leaf.endsMs,
    }
  }

  #notify(): void {
    for (const { changed } of this.#watchers) changed()
  }
}

function revokedNames(revocations: readonly Revocation[]): ReadonlySet<string> {
  return new Set(revocations.map(({ kind, value }) => `${kind}-${value}`))
}
