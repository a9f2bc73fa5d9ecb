// Counts rejected connections by reason and reports them to an optional listener.

/**
 * - `handshakes-full`: too many concurrent handshakes
 * - `handshake-failed`: the TLS handshake failed or timed out
 * - `protocol-unknown`: unsupported ALPN protocol
 * - `peer-refused`: no trusted certificate
 * - `peer-connections-full`: too many connections from one peer
 * - `foyer-full`: too many join connections
 * - `foyer-overrun`: a join connection exceeded its size or time limit
 * - `upgrade-failed`: libp2p rejected the connection
 * - `relay-overrun`: the receiver of a relayed connection is too slow
 * - `certificate-dropped`: the certificate of an open connection expired or was revoked
 */
export type RefusalReason =
  | 'handshakes-full'
  | 'handshake-failed'
  | 'protocol-unknown'
  | 'peer-refused'
  | 'peer-connections-full'
  | 'foyer-full'
  | 'foyer-overrun'
  | 'upgrade-failed'
  | 'relay-overrun'
  | 'certificate-dropped'

export interface Refusal {
  readonly reason: RefusalReason
  /** The remote address, if known. */
  readonly address: string
  readonly cause: Error | undefined
}

/** Stores only counts. */
export class Refusals {
  readonly #counts = new Map<RefusalReason, number>()
  readonly #listener: ((refusal: Refusal) => void) | undefined

  constructor(listener?: (refusal: Refusal) => void) {
    this.#listener = listener
  }

  get counts(): ReadonlyMap<RefusalReason, number> {
    return this.#counts
  }

  add(reason: RefusalReason, address: string, cause?: Error): void {
    this.#counts.set(reason, (this.#counts.get(reason) ?? 0) + 1)
    this.#listener?.({ reason, address, cause })
  }
}
