// Keeps a running node's certificate, trusted roots, revocations and copy of the authority up to date.
import { AuthoritySync, isKeyHolder } from './authority-sync.ts'
import { Renewal } from './renewal.ts'
import { renewCertificate } from './renew-certificate.ts'
import { RevocationWatch } from '../revocation-watch.ts'
import { SharedTrust } from '../shared-trust.ts'
import { storeDialTargets } from '../../discovery/store-targets.ts'
import { voterIdOf } from '../../consensus/voter-id.ts'
import type { AddressBook } from '../../discovery/address-book.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { Cluster } from '../../cluster.ts'
import type { ControlClient } from '../../recovery/control-protocol.ts'
import type { DialTarget } from '../../../../runtime/contracts/transport.ts'
import type { EventKind } from '../../../../runtime/cell/diagnostics/event-log.ts'
import type { Trust } from '../trust.ts'

/** Short, because a certificate can expire while the machine sleeps. */
const expiryPollMs = 1_000

export interface TrustMaintenanceDeps {
  readonly clock: Clock
  readonly trust: Trust
  readonly control: ControlClient
  readonly book: AddressBook
  readonly seeds: readonly DialTarget[]
  readonly discovered: Iterable<DialTarget>
  /** Voter ids according to the stored log. */
  readonly voters: readonly number[]
  readonly sharesAuthority: boolean
  /** Whether this is an untrusted node of a PostgreSQL cluster. */
  readonly usesStore: boolean
  emit(kind: EventKind, detail: unknown): void
  warn(message: string): void
}

export class TrustMaintenance {
  readonly #deps: TrustMaintenanceDeps
  readonly #resources = new AsyncDisposableStack()
  #cluster: Cluster | undefined

  /** Starts renewal at once: a node cannot join with an expired certificate. */
  constructor(deps: TrustMaintenanceDeps) {
    this.#deps = deps
    const stopping = new AbortController()
    const renewal = new Renewal({
      clock: deps.clock,
      pollMs: expiryPollMs,
      leaf: () => deps.trust.credentials.leaf,
      renew: () => renewCertificate({ ...deps, signal: stopping.signal }, this.#issuers()),
      failed: (fault, leftMs) => deps.emit('certificate-ending', { fault, leftMs }),
    })
    this.#resources.defer(() => {
      renewal.stop()
      stopping.abort()
    })
  }

  /** Starts the parts that need the council. */
  joined(cluster: Cluster): void {
    this.#cluster = cluster
    const { clock, trust, sharesAuthority, emit } = this.#deps
    const { directory, proposals } = cluster.councilClient
    // A failed write leaves the previous trust state in place; the next start retries.
    const failed = (fault: unknown): void => emit('file-unkept', fault)
    const shared = new SharedTrust({
      trust,
      facts: () => cluster.facts,
      nowMs: () => clock.wall(),
      mayDropAuthority: () => sharesAuthority && !isKeyHolder(cluster, trust.identity.peer),
      propose: (command) => proposals.propose(command),
      failed,
    })
    const begin = (): void => void shared.begin().catch(failed)
    this.#resources.defer(directory.watch((change) => shared.changed(change), begin))
    begin()
    const revocations = new RevocationWatch({ clock, trust, cluster, failed })
    this.#resources.defer(() => revocations.stop())
    this.#resources.defer(reconnectOnRenewal(trust, cluster))
    if (!sharesAuthority) return
    const sync = new AuthoritySync({ ...this.#deps, cluster, publishedRevision: () => shared.revision })
    this.#resources.defer(() => sync.stop())
  }

  stop(): Promise<void> {
    return this.#resources.disposeAsync()
  }

  /** Nodes that may have the authority's key, most likely first. */
  #issuers(): DialTarget[] {
    const { book, seeds, discovered, usesStore } = this.#deps
    if (usesStore) return storeDialTargets(seeds, book)
    const voters = this.#cluster?.councilClient.council.voters ?? this.#deps.voters
    const { voting = [], others = [] } = Object.groupBy(book.entries, ({ peer }) =>
      voters.includes(voterIdOf(peer)) ? 'voting' : 'others',
    )
    return [...voting, ...seeds, ...others, ...discovered]
  }
}

/** Ignores changes to the trust lists. @returns a function that unsubscribes */
function reconnectOnRenewal({ credentials }: Trust, { peerNetwork }: Cluster): () => void {
  let last = credentials.current.certificate
  return credentials.watch(() => {
    const { certificate } = credentials.current
    if (certificate !== last) peerNetwork.certificateRenewed()
    last = certificate
  })
}
