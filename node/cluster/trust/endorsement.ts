// Endorsements: a trusted authority signs the next list of trusted roots.
import {
  certificateFromPem,
  readCertificate,
} from '../../../transports/libp2p/identity/certificate-reader.ts'
import { isSignedBy } from '../../../transports/libp2p/identity/keys.ts'
import type { PrivateKey } from '../../../transports/libp2p/identity/keys.ts'

/** A root list signed by a previously trusted authority. */
export interface EndorsedRoots {
  /** In PEM, that of the authority which signs certificates now first. */
  readonly roots: readonly string[]
  readonly signature: Uint8Array
}

export function endorse(cluster: string, roots: readonly string[], key: PrivateKey): EndorsedRoots {
  return { roots, signature: key.sign(signedBytes(cluster, roots)) }
}

/** Verifies a list against the trusted roots (PEM). An old list cannot restore a retired authority. */
export function isEndorsed(
  cluster: string,
  { roots, signature }: EndorsedRoots,
  trusted: readonly string[],
): boolean {
  const bytes = signedBytes(cluster, roots)
  const known = trusted.map((pem) => ({ pem, ...readCertificate(certificateFromPem(pem)) }))
  const youngest = known.toSorted((a, b) => b.startsMs - a.startsMs)[0]
  // A list without the newest trusted root is a replay.
  if (youngest === undefined || !roots.includes(youngest.pem)) return false
  return known.some(({ publicKey }) => isSignedBy('ml-dsa-65', publicKey, bytes, signature))
}

/** Domain separation: no certificate starts with this prefix. */
function signedBytes(cluster: string, roots: readonly string[]): Uint8Array {
  return new TextEncoder().encode(`troupe endorsement 1\n${JSON.stringify([cluster, ...roots])}`)
}
