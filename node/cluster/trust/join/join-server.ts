// The join server: handles certificate requests for joins and renewals.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { hasTrait } from '../../../../runtime/faults/declaration.ts'
import { readCertificate } from '../../../../transports/libp2p/identity/certificate-reader.ts'
import { verifyLeaf } from '../../../../transports/libp2p/identity/verify-peer.ts'
import { writeJoinResponse } from './join-response.ts'
import { readJoinRequest } from './join-request.ts'
import { RateLimiter } from '../../../platform/rate-limiter.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { NodeKind, PeerId } from '../../../../runtime/contracts/transport.ts'
import type { Authority } from '../authority.ts'
import type { JoinResponse } from './join-response.ts'
import type { VerifiedRequest } from './join-request.ts'
import type { TokenStore } from './token-store.ts'

/** Attempts per source and window. */
export const joinTriesMax = 240
export const joinTryWindowMsDefault = 60_000
/** Tracked sources; the least recently seen is evicted. */
export const joinSourcesMax = 1_000
/** Requests for a certificate that a node handles at once. */
export const joinsAtOnceMax = 64

const internalCodes: ReadonlySet<string> = new Set([
  'disk-failed',
  'trust-damaged',
  'key-exposed',
  'join-failed',
])

export interface JoinServerOptions {
  readonly clock: Clock
  readonly tokens: TokenStore
  /** Returns the current authority. */
  readonly authority: () => Authority
  /** See CredentialSource. */
  readonly admits: (peer: PeerId, serial: string) => boolean
  /** Whether the cluster is coordinated in PostgreSQL. */
  readonly isStore?: boolean
}

/** The client as identified by the channel. */
export interface Caller {
  /** Source address without the port; the rate limit key. */
  readonly source: string
  /** See writeJoinRequest. */
  readonly binding: Uint8Array
  /** The authenticated peer, on a channel between members. */
  readonly peer?: PeerId | undefined
}

/** Transport-agnostic: bytes in, bytes out. */
export class JoinServer {
  readonly #options: JoinServerOptions
  readonly #limiter: RateLimiter
  readonly #counts = new Map<string, number>()
  #inFlight = 0

  constructor(options: JoinServerOptions) {
    this.#options = options
    this.#limiter = new RateLimiter(options.clock, {
      limit: joinTriesMax,
      everyMs: joinTryWindowMsDefault,
      keysMax: joinSourcesMax,
    })
  }

  /** Request counts by outcome: `joined`, `renewed` or a fault code. */
  get counts(): ReadonlyMap<string, number> {
    return this.#counts
  }

  /** Rejection counts by fault code. */
  get refused(): ReadonlyMap<string, number> {
    return new Map([...this.#counts].filter(([what]) => what !== 'joined' && what !== 'renewed'))
  }

  /** Handles a request. Never throws; internal details go only to the error callback. */
  async answer(request: Uint8Array, caller: Caller, onError?: (fault: Fault) => void): Promise<Uint8Array> {
    if (!this.#limiter.take(caller.source)) return this.#refuse(rateLimited(caller.source))
    if (this.#inFlight >= joinsAtOnceMax) return this.#refuse(busy())
    this.#inFlight++
    try {
      const shown = readJoinRequest(request, caller.binding)
      const answer = await this.#grant(shown, caller)
      this.#count(shown.right.kind === 'token' ? 'joined' : 'renewed')
      return writeJoinResponse(answer)
    } catch (error) {
      const fault = Fault.wrap(error, 'join-failed', 'Cannot answer a request for a certificate')
      onError?.(fault)
      return this.#refuse(fault)
    } finally {
      this.#inFlight--
    }
  }

  async #grant(shown: VerifiedRequest, caller: Caller): Promise<JoinResponse> {
    const { clock, tokens, isStore } = this.#options
    const authority = this.#options.authority()
    if (shown.cluster !== authority.cluster) throw otherCluster(shown.cluster, authority.cluster)
    if (caller.peer !== undefined && caller.peer !== shown.peer) throw forAnother(caller.peer, shown.peer)
    if (!this.#options.admits(shown.peer, '')) throw revoked(shown.peer)
    const nowMs = clock.wall()
    const kind =
      shown.right.kind === 'renewal'
        ? this.#formerKind(shown.right.certificate, shown.peer, nowMs)
        : // Persist before issuing: a crash may lose the response, but never lets two nodes use one token.
          await tokens.spend(shown.right.token, shown.peer, nowMs)
    const certificate = authority.issue(shown, kind, nowMs)
    return { kind: 'granted', certificate, roots: authority.roots, ...(isStore === true && { isStore }) }
  }

  /** Renewal keeps the node kind. The old certificate must have a trusted issuer, but may have expired. */
  #formerKind(certificate: Uint8Array, peer: PeerId, nowMs: number): NodeKind {
    const { cluster, roots } = this.#options.authority()
    const { endsMs } = readCertificate(certificate)
    const atMs = Math.min(nowMs, endsMs - 1)
    const { admits } = this.#options
    return verifyLeaf(certificate, { cluster, expected: peer, roots, nowMs: atMs, admits }).kind
  }

  #refuse(fault: Fault): Uint8Array {
    this.#count(fault.code)
    const isInternal = internalCodes.has(fault.code) || hasTrait(fault, 'database')
    const { code, message, hint } = isInternal ? internalFault() : fault
    return writeJoinResponse({ kind: 'refused', code, message, hint })
  }

  /** The map is bounded: codes are constants, never client input. */
  #count(what: string): void {
    this.#counts.set(what, (this.#counts.get(what) ?? 0) + 1)
  }
}

/** Hides paths and causes from non-members. */
function internalFault(): Fault {
  return new Fault(
    'join-failed',
    'Cannot answer a request for a certificate: the node cannot use its trust folder or store',
    {
      hint: 'Check the log of the responding node, then retry.',
    },
  )
}

function rateLimited(source: string): Fault {
  return new Fault(
    'join-crowded',
    `Cannot answer a request for a certificate: too many requests from ${source}`,
    {
      hint: 'Wait a minute, and check for a machine that retries in a loop.',
    },
  )
}

function busy(): Fault {
  return new Fault(
    'join-crowded',
    `Cannot answer a request for a certificate: ${joinsAtOnceMax} are in progress`,
    {
      hint: 'Retry in a second.',
    },
  )
}

function otherCluster(found: string, own: string): Fault {
  return new Fault('cluster-foreign', `Cannot issue a certificate for cluster ${found}: this is ${own}`, {
    hint: 'Check the addresses in the token, and make a new one on a node of that cluster.',
  })
}

function forAnother(peer: PeerId, wanted: PeerId): Fault {
  return new Fault(
    'renewal-foreign',
    `Cannot issue ${peer} a certificate for ${wanted}: a node may only request its own`,
    {
      hint: 'Inspect the software on the requesting node.',
      details: { peer, wanted },
    },
  )
}

function revoked(peer: PeerId): Fault {
  return new Fault('peer-revoked', `Cannot issue ${peer} a certificate: it is revoked`, {
    hint: 'Let the machine join as a new node, with a new identity key and a new token, if it is trusted again.',
    details: { peer },
  })
}
