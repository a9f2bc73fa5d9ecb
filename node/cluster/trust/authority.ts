// The cluster's certificate authority and its key rotation.
import { toHex } from '../../../runtime/base/bytes/text-encodings.ts'
import {
  certificateFromPem,
  pemOf,
  readCertificate,
} from '../../../transports/libp2p/identity/certificate-reader.ts'
import {
  randomSerial,
  writeAuthority,
  writeLeaf,
} from '../../../transports/libp2p/identity/certificate-writer.ts'
import { certificateBytesMax } from '../../../transports/libp2p/identity/der-reader.ts'
import { PrivateKey, privateKeyBytesMax, sha256 } from '../../../transports/libp2p/identity/keys.ts'
import { spiffeId } from '../../../transports/libp2p/identity/node-name.ts'
import { fingerprintOf } from '../../../transports/libp2p/identity/verify-peer.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { endorse } from './endorsement.ts'
import { field, readFields, timeBytes, timeField, writeFields } from './tlv.ts'
import type { NodeKind, PeerId } from '../../../runtime/contracts/transport.ts'
import type { EndorsedRoots } from './endorsement.ts'
import type { Fields } from './tlv.ts'

/** Lifetime of a node certificate. */
export const leafLifeMsDefault = 86_400_000
export const leafLifeMsBounds: readonly [number, number] = [300_000, 604_800_000]
/** Lifetime of a root certificate; rotation is expected long before it expires. */
export const authorityLifeMsDefault = 315_360_000_000
/** Certificates are backdated by this much to allow for clock skew. */
export const earlierMsDefault = 300_000

/**
 * `steady` one root · `published` a second root is trusted, the first still signs · `switched` the second signs,
 * the first is trusted until its last certificate expires.
 */
export type AuthorityStage = 'steady' | 'published' | 'switched'

/** A certificate request with verified proofs. */
export interface CertificateRequest {
  readonly peer: PeerId
  /** ML-DSA-65, in DER. */
  readonly publicKey: Uint8Array
  /** See writeProof. */
  readonly proof: Uint8Array
}

interface Signer {
  readonly key: PrivateKey
  /** In PEM. */
  readonly root: string
}

interface State {
  readonly revision: number
  readonly lifeMs: number
  readonly current: Signer
  readonly next?: Signer
  readonly former?: {
    readonly root: string
    readonly untilMs: number
    /** Its endorsement of the new roots, for nodes that trust only it. Absent in older records. */
    readonly signature?: Uint8Array | undefined
  }
}

/** Immutable: rotation returns a new instance. */
export class Authority {
  readonly cluster: string
  readonly #state: State

  private constructor(cluster: string, state: State) {
    this.cluster = cluster
    this.#state = state
  }

  /** @param lifeMs of the certificates it signs. @throws {Fault} `life-invalid` */
  static make(cluster: string, nowMs: number, lifeMs: number = leafLifeMsDefault): Authority {
    const [min, max] = leafLifeMsBounds
    if (!(lifeMs >= min && lifeMs <= max)) {
      throw new Fault(
        'life-invalid',
        `Cannot use a certificate lifetime of ${lifeMs} ms: expected ${min} to ${max} ms`,
        {
          hint: 'Choose a lifetime within the bounds; the default is one day.',
        },
      )
    }
    return new Authority(cluster, { revision: 0, lifeMs, current: makeSigner(cluster, nowMs) })
  }

  /** A successor that does not trust this authority's certificates, and that this authority does not endorse. */
  replace(nowMs: number): Authority {
    const { cluster, revision, lifeMs } = this
    return new Authority(cluster, { revision: revision + 1, lifeMs, current: makeSigner(cluster, nowMs) })
  }

  /** The number of rotation steps so far; orders the copies on different nodes. */
  get revision(): number {
    return this.#state.revision
  }

  get stage(): AuthorityStage {
    if (this.#state.next !== undefined) return 'published'
    return this.#state.former === undefined ? 'steady' : 'switched'
  }

  /** Trusted roots in PEM, the signing root first. */
  get roots(): readonly string[] {
    const { current, next, former } = this.#state
    const other = next?.root ?? former?.root
    return other === undefined ? [current.root] : [current.root, other]
  }

  /** The roots, endorsed by the oldest trusted authority. */
  get endorsed(): EndorsedRoots {
    const { cluster, roots } = this
    const { current, former } = this.#state
    if (former?.signature !== undefined) return { roots, signature: former.signature }
    return endorse(cluster, roots, current.key)
  }

  /** Fingerprint of the signing root. */
  get fingerprint(): string {
    return fingerprintOf(this.#state.current.root)
  }

  /** When the signing root expires. */
  get endsMs(): number {
    return rootEndMs(this.#state.current.root)
  }

  get lifeMs(): number {
    return this.#state.lifeMs
  }

  /** Signs a node certificate. @param kind set by the token, never by the requester @returns DER */
  issue({ peer, publicKey, proof }: CertificateRequest, kind: NodeKind, nowMs: number): Uint8Array {
    const { current, lifeMs } = this.#state
    const order = {
      name: peer,
      publicKey,
      uris: [spiffeId({ cluster: this.cluster, kind, peer })],
      proof,
      serial: randomSerial(),
      startsMs: nowMs - earlierMsDefault,
      endsMs: nowMs + lifeMs,
    }
    return writeLeaf(order, { name: nameOf(this.cluster, current.key), key: current.key })
  }

  /**
   * Advances the rotation. All nodes must learn both roots before `switched`, and all certificates of the former
   * root must expire before `steady`.
   * @throws {Fault} `rotation-early` they may still be valid
   */
  rotate(nowMs: number): Authority {
    const { lifeMs, current, next, former } = this.#state
    const revision = this.revision + 1
    if (next !== undefined) {
      const { signature } = endorse(this.cluster, [next.root, current.root], current.key)
      const retiring = { root: current.root, untilMs: nowMs + lifeMs, signature }
      return new Authority(this.cluster, { revision, lifeMs, current: next, former: retiring })
    }
    if (former === undefined) {
      return new Authority(this.cluster, { revision, lifeMs, current, next: makeSigner(this.cluster, nowMs) })
    }
    if (nowMs < former.untilMs) throw early(former.untilMs)
    return new Authority(this.cluster, { revision, lifeMs, current })
  }

  /** Serializes the authority, including its private keys. Secret. */
  record(): Uint8Array {
    const { lifeMs, current, next, former } = this.#state
    const fields = new Map([
      [1, timeBytes(lifeMs)],
      [2, current.key.pkcs8()],
      [3, certificateFromPem(current.root)],
    ])
    if (next !== undefined) fields.set(4, next.key.pkcs8()).set(5, certificateFromPem(next.root))
    if (former !== undefined) fields.set(6, certificateFromPem(former.root)).set(7, timeBytes(former.untilMs))
    if (former?.signature !== undefined) fields.set(8, former.signature)
    fields.set(9, timeBytes(this.revision))
    return writeFields(recordKind, fields)
  }

  /** @throws {Fault} `join-malformed` · `key-unreadable` · `certificate-invalid` */
  static read(cluster: string, record: Uint8Array): Authority {
    const fields = readFields(recordKind, record, authorityRecordBytesMax)
    const next = fields.has(4) ? { next: readSigner(fields, 4) } : {}
    const former = fields.has(6)
      ? { former: { root: readRoot(fields, 6), untilMs: timeField(fields, 7), signature: fields.get(8) } }
      : {}
    return new Authority(cluster, {
      revision: fields.has(9) ? timeField(fields, 9) : 0,
      lifeMs: timeField(fields, 1),
      current: readSigner(fields, 2),
      ...next,
      ...former,
    })
  }
}

/** @param root in PEM */
export function rootEndMs(root: string): number {
  return readCertificate(certificateFromPem(root)).endsMs
}

const recordKind = 'troupe authority 1\n'
const authorityRecordBytesMax = 3 * certificateBytesMax

function makeSigner(cluster: string, nowMs: number): Signer {
  const key = PrivateKey.make('ml-dsa-65')
  const life = { startsMs: nowMs - earlierMsDefault, endsMs: nowMs + authorityLifeMsDefault }
  const certificate = writeAuthority({ name: nameOf(cluster, key), ...life }, key)
  return { key, root: pemOf(certificate, 'CERTIFICATE') }
}

/** Each key gets a distinct name, because OpenSSL finds issuers by name. */
function nameOf(cluster: string, key: PrivateKey): string {
  return `troupe ${cluster} ${toHex(sha256(key.publicKey)).slice(0, 8)}`
}

function readSigner(fields: Fields, at: number): Signer {
  return {
    key: PrivateKey.read(field(fields, at, 1, privateKeyBytesMax), 'ml-dsa-65'),
    root: readRoot(fields, at + 1),
  }
}

function readRoot(fields: Fields, at: number): string {
  const certificate = field(fields, at, 1, certificateBytesMax)
  readCertificate(certificate)
  return pemOf(certificate, 'CERTIFICATE')
}

function early(untilMs: number): Fault {
  const until = new Date(untilMs).toISOString()
  return new Fault(
    'rotation-early',
    `Cannot retire the former authority: its certificates are valid until ${until}`,
    {
      hint: 'Retry after that time; until then both authorities are trusted.',
      details: { untilMs },
    },
  )
}
