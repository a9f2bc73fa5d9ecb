// The client side of joining and renewal: requests a certificate and verifies the response.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { PrivateKey } from '../../../../transports/libp2p/identity/keys.ts'
import { fingerprintOf } from '../../../../transports/libp2p/identity/verify-peer.ts'
import { readJoinResponse, refusal } from './join-response.ts'
import { writeJoinRequest } from './join-request.ts'
import { makeLeaf } from '../leaf.ts'
import { tokenExpired } from './join-token.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { IdentityKey } from '../../../../transports/libp2p/identity/identity-key.ts'
import type { JoinToken } from './join-token.ts'
import type { Leaf } from '../leaf.ts'

/** Sends a request to an authenticated join server and returns its response. */
export type SendJoinRequest = (request: Uint8Array) => Promise<Uint8Array>

export interface Applicant {
  readonly identity: IdentityKey
  readonly clock: Clock
  /** See writeJoinRequest. */
  readonly binding: Uint8Array
}

/** An issued certificate with its roots. */
export interface Grant {
  readonly leaf: Leaf
  /** Trusted roots in PEM. */
  readonly roots: readonly string[]
  /** Set if the cluster is coordinated in PostgreSQL. */
  readonly isStore?: true
}

/**
 * Joins with a token. If the answer is lost the same node may ask again with the same token.
 * @throws {Fault} `token-expired` before anything is sent · `join-refused` · `join-malformed` · `authority-foreign` · those of `makeLeaf`
 */
export async function requestJoin(
  token: JoinToken,
  applicant: Applicant,
  ask: SendJoinRequest,
): Promise<Grant> {
  const { clock } = applicant
  if (clock.wall() >= token.endsMs) throw tokenExpired(token.endsMs)
  const { id, secret, cluster, fingerprint } = token
  const right = { kind: 'token', token: { id, secret } } as const
  return exchange(
    { cluster, right, isTrusted: (root) => fingerprintOf(root) === fingerprint },
    applicant,
    ask,
  )
}

/**
 * Renews using the current certificate, even if it has expired.
 * @throws {Fault} `join-refused` · `join-malformed` · `authority-foreign` untrusted issuer · those of `makeLeaf`
 */
export async function requestRenewal(
  former: { readonly leaf: Leaf; readonly cluster: string; readonly roots: readonly string[] },
  applicant: Applicant,
  ask: SendJoinRequest,
): Promise<Grant> {
  const { leaf, cluster, roots } = former
  const right = { kind: 'renewal', former: leaf } as const
  return exchange({ cluster, right, isTrusted: (root) => roots.includes(root) }, applicant, ask)
}

interface Exchange {
  readonly cluster: string
  readonly right: Parameters<typeof writeJoinRequest>[0]['right']
  /** Whether a root was trusted before the response. */
  readonly isTrusted: (root: string) => boolean
}

async function exchange(
  { cluster, right, isTrusted: believes }: Exchange,
  applicant: Applicant,
  ask: SendJoinRequest,
): Promise<Grant> {
  const { identity, clock, binding } = applicant
  const leafKey = PrivateKey.make('ml-dsa-65')
  const answer = readJoinResponse(await ask(writeJoinRequest({ cluster, identity, leafKey, right }, binding)))
  if (answer.kind === 'refused') throw refusal(answer)
  const { certificate, roots } = answer
  const trusted = roots.filter(believes)
  if (trusted.length === 0) throw foreignAuthority()
  // Verify against already trusted roots. Only their owner can have signed the fresh key, which vouches for the other
  // root too.
  const leaf = makeLeaf(leafKey, certificate, {
    cluster,
    peer: identity.peer,
    roots: trusted,
    nowMs: clock.wall(),
  })
  return { leaf, roots, ...(answer.isStore === true && { isStore: true }) }
}

function foreignAuthority(): Fault {
  return new Fault('authority-foreign', 'Cannot use the answer: it is signed by an unknown authority', {
    hint: 'Make a new token on a node of the cluster, and check the addresses in it.',
  })
}
