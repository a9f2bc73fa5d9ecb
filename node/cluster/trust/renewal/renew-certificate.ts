// Obtains a node's next certificate, also before it has joined and after the current one has expired.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { fingerprintOf } from '../../../../transports/libp2p/identity/verify-peer.ts'
import { openJoinStream } from '../../../../transports/libp2p/join-endpoint.ts'
import { sendJoinRequest } from '../join/join-framing.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { ControlClient } from '../../recovery/control-protocol.ts'
import type { DialTarget, PeerStream } from '../../../../runtime/contracts/transport.ts'
import type { Trust } from '../trust.ts'

export interface RenewCertificateDeps {
  readonly trust: Trust
  readonly clock: Clock
  readonly control: ControlClient
  /** Aborted when the node stops. */
  readonly signal: AbortSignal
}

type Connect = () => Promise<PeerStream & { readonly binding?: Uint8Array }>

/**
 * Renews locally if this node has the authority's key, and otherwise asks the issuers in order.
 * @throws {Fault} `join-refused` · `authority-missing` no issuer responded
 */
export async function renewCertificate(
  deps: RenewCertificateDeps,
  issuers: readonly DialTarget[],
): Promise<void> {
  const { trust, clock, signal } = deps
  if (trust.joinServer !== undefined) return await trust.renewLocally()
  const errors: unknown[] = []
  for (const connect of issuers.flatMap((issuer) => connectorsTo(issuer, deps))) {
    signal.throwIfAborted()
    try {
      const stream = await connect()
      if (trust.credentials.admits(stream.peer, ''))
        return await trust.renew(
          (request) => sendJoinRequest(stream, request, clock),
          stream.binding ?? new Uint8Array(0),
        )
      stream.close()
    } catch (error) {
      errors.push(error)
    }
  }
  for (const error of errors) if (Fault.is(error) && error.code === 'join-refused') throw error
  throw new Fault(
    'authority-missing',
    "Cannot renew the certificate: no node with the authority's key responded",
    {
      hint: 'Start a voter or the founder, and pass it as a seed if its address has changed.',
      cause: errors[0],
    },
  )
}

/** Peers reject an expired certificate, but the join endpoint needs none: the request proves possession of its key. */
function connectorsTo(
  issuer: DialTarget,
  { trust, clock, control, signal }: RenewCertificateDeps,
): Connect[] {
  const { cluster, credentials } = trust
  if (!credentials.isExpired) return [() => control.dial(issuer)]
  const fingerprints = credentials.roots.map(fingerprintOf)
  return issuer.addresses.flatMap((address) =>
    fingerprints.map((fingerprint) => () => openJoinStream({ address, cluster, fingerprint, clock, signal })),
  )
}
