// A node's identity, credentials and, on voters and the founder, certificate authority, backed by its trust folder.
import { IdentityKey } from '../../../transports/libp2p/identity/identity-key.ts'
import {
  certificateFromPem,
  pemOf,
  readCertificate,
} from '../../../transports/libp2p/identity/certificate-reader.ts'
import { certificateBytesMax } from '../../../transports/libp2p/identity/der-reader.ts'
import { signerOf } from '../../../transports/libp2p/identity/certificate-chain.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { Authority } from './authority.ts'
import { field, readFields, writeFields } from './tlv.ts'
import { isEndorsed } from './endorsement.ts'
import { JoinServer } from './join/join-server.ts'
import { issueOwnLeaf, readLeafRecord, writeLeafRecord } from './leaf.ts'
import { Mutex } from '../../../runtime/base/mutex.ts'
import { NodeCredentials } from './node-credentials.ts'
import { requestRenewal } from './join/request-join.ts'
import { addRevocation, markAgreed, readRevocations, removeRevocation } from './revocations.ts'
import { damaged } from './file-cipher.ts'
import { TokenStore } from './join/token-store.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { DiskLock } from '../../../runtime/contracts/disk.ts'
import type { EndorsedRoots } from './endorsement.ts'
import type { Leaf, LeafContext } from './leaf.ts'
import type { SendJoinRequest, Grant } from './join/request-join.ts'
import type { Revocation, Revoked } from './revocations.ts'
import type { NodeKind } from '../../../runtime/contracts/transport.ts'
import type { TrustFolder } from './trust-folder.ts'

/** Holds the folder's lock until closed. */
export class Trust {
  readonly folder: TrustFolder
  readonly identity: IdentityKey
  readonly credentials: NodeCredentials
  readonly #joinServer: JoinServer
  readonly #clock: Clock
  readonly #lock: DiskLock
  /** Serializes updates that arrive from other nodes. */
  readonly #updates = new Mutex()
  #authority: Authority | undefined

  private constructor(folder: TrustFolder, clock: Clock, deps: Parts) {
    this.folder = folder
    this.#clock = clock
    this.#lock = deps.lock
    this.identity = deps.identity
    this.#authority = deps.authority
    this.credentials = new NodeCredentials({ clock, cluster: folder.cluster, ...deps })
    const tokens = new TokenStore(folder)
    const admits = this.credentials.admits.bind(this.credentials)
    this.#joinServer = new JoinServer({ clock, tokens, admits, authority: () => this.#requireAuthority() })
  }

  /** Undefined on a node without the authority's key. */
  get joinServer(): JoinServer | undefined {
    return this.#authority === undefined ? undefined : this.#joinServer
  }

  /**
   * A node with the authority's key issues itself a certificate if it has no valid one.
   * @throws {Fault} `folder-locked` · `trust-missing` the node has not got a certificate yet · `trust-damaged` ·
   * `key-exposed` · `disk-failed`
   */
  static async open(folder: TrustFolder, clock: Clock, nowMs: number = clock.wall()): Promise<Trust> {
    const lock = await folder.lock()
    try {
      return new Trust(folder, clock, { lock, ...(await readStoredTrust(folder, nowMs)) })
    } catch (error) {
      await lock.release()
      throw error
    }
  }

  /** Releases the folder's lock. */
  close(): Promise<void> {
    return this.#lock.release()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  get cluster(): string {
    return this.folder.cluster
  }

  /** The node kind in the certificate. */
  get kind(): NodeKind {
    return this.credentials.leaf.kind
  }

  /** Undefined on a node without the authority's key. */
  get authority(): Authority | undefined {
    return this.#authority
  }

  /**
   * Persists a grant, then installs it.
   * @throws {Fault} `disk-failed` · those of NodeCredentials.install
   */
  async take(grant: Grant): Promise<void> {
    await saveGrant(this.folder, grant)
    this.credentials.install(grant.leaf, grant.roots)
  }

  /**
   * Gets the next certificate: from its own authority, or by `ask`.
   * @param binding see writeJoinRequest
   * @throws {Fault} those of `requestRenewal`
   */
  async renew(ask: SendJoinRequest, binding: Uint8Array): Promise<void> {
    const { identity, credentials, cluster } = this
    const former = { leaf: credentials.leaf, cluster, roots: credentials.roots }
    await this.take(await requestRenewal(former, { identity, clock: this.#clock, binding }, ask))
  }

  /** Renews through the local join server. */
  renewLocally(): Promise<void> {
    const { joinServer, identity } = this
    if (joinServer === undefined) return Promise.reject(noAuthority(this.folder.path))
    const caller = { source: 'this node', binding: new Uint8Array(0), peer: identity.peer }
    return this.renew((request) => joinServer.answer(request, caller), caller.binding)
  }

  /**
   * Accepts a new root list from any source if a trusted authority signed it. A local copy of the authority is
   * outdated then, and is deleted.
   * @throws {Fault} `authority-foreign` no trusted signature · `disk-failed`
   */
  acceptRoots(endorsed: EndorsedRoots): Promise<void> {
    return this.#updates.run(() => this.#acceptRoots(endorsed))
  }

  async #acceptRoots(endorsed: EndorsedRoots): Promise<void> {
    const { cluster, credentials } = this
    if (endorsed.roots.join() === credentials.roots.join()) return
    if (!isEndorsed(cluster, endorsed, credentials.roots)) throw unendorsed()
    await this.#storeRoots(endorsed.roots)
    if (this.#authority === undefined) return
    this.#authority = undefined
    await removeAuthority(this.folder)
  }

  async #storeRoots(roots: readonly string[]): Promise<void> {
    await this.folder.write(rootsName, writeRoots(roots))
    this.credentials.setRoots(roots)
  }

  /**
   * Persists and applies a revocation.
   * @throws {Fault} those of `addRevocation`
   */
  async revoke(revocation: Revocation): Promise<void> {
    await addRevocation(this.folder, revocation)
    await this.reload()
  }

  /** Marks a local revocation as committed. */
  async agree(revocation: Revocation): Promise<void> {
    await markAgreed(this.folder, revocation)
  }

  /** Lifts a revocation on behalf of the council. */
  async unrevoke(revoked: Revoked): Promise<void> {
    await removeRevocation(this.folder, revoked)
    await this.reload()
  }

  /** Looks for revocations that another process has written. */
  async reload(): Promise<void> {
    this.credentials.revoke(await readRevocations(this.folder))
  }

  /**
   * Advances the rotation and trusts the resulting roots. The caller must distribute them.
   * @throws {Fault} `authority-missing` · `rotation-early` · `disk-failed`
   */
  async rotate(): Promise<Authority> {
    const next = this.#requireAuthority().rotate(this.#clock.wall())
    await this.#install(next)
    return next
  }

  /** The first write decides: `open` derives the roots and a certificate from it. @throws {Fault} `authority-missing` */
  async replaceAuthority(): Promise<void> {
    const authority = this.#requireAuthority().replace(this.#clock.wall())
    await saveAuthority(this.folder, authority)
    this.#authority = authority
    await this.#issueOwn(authority)
  }

  /**
   * Stores another node's copy of the authority.
   * @throws {Fault} `authority-foreign` no trusted signature · `disk-failed`
   */
  async adopt(authority: Authority): Promise<void> {
    if (!isEndorsed(this.cluster, authority.endorsed, this.credentials.roots)) throw unendorsed()
    await this.#updates.run(() => this.#install(authority))
  }

  async #install(authority: Authority): Promise<void> {
    await saveAuthority(this.folder, authority)
    this.#authority = authority
    await this.#storeRoots(authority.roots)
    // The chain presented to joining nodes must end at the signing root.
    const issuer = signerOf(readCertificate(this.credentials.leaf.certificate), authority.roots)
    if (issuer !== authority.roots[0]) await this.#issueOwn(authority)
  }

  #issueOwn(authority: Authority): Promise<void> {
    const leaf = issueOwnLeaf(authority, this.identity, this.#clock.wall(), this.kind)
    return this.take({ leaf, roots: authority.roots })
  }

  #requireAuthority(): Authority {
    if (this.#authority === undefined) throw noAuthority(this.folder.path)
    return this.#authority
  }
}

function unendorsed(): Fault {
  return new Fault(
    'authority-foreign',
    'Cannot update the trusted authorities: the list is not signed by a trusted authority',
    { hint: "Inspect the council leader: a node published a root list without the authority's key." },
  )
}

interface Parts extends StoredTrust {
  readonly lock: DiskLock
}

/** The folder's contents. */
interface StoredTrust {
  readonly identity: IdentityKey
  readonly authority: Authority | undefined
  readonly roots: readonly string[]
  readonly leaf: Leaf
  readonly revocations: readonly Revocation[]
}

async function readStoredTrust(folder: TrustFolder, nowMs: number): Promise<StoredTrust> {
  const identity = await readIdentity(folder)
  const authority = await readAuthority(folder)
  const roots = authority?.roots ?? (await readRoots(folder))
  const revocations = await readRevocations(folder)
  if (identity === undefined || roots === undefined) throw notJoined(folder.path)
  const leaf = await readLeaf(folder, { cluster: folder.cluster, peer: identity.peer, roots, nowMs })
  if (authority === undefined) {
    if (leaf === undefined) throw notJoined(folder.path)
    return { identity, authority, roots, leaf, revocations }
  }
  if (leaf !== undefined && Math.min(leaf.endsMs, authority.endsMs) > nowMs)
    return { identity, authority, roots, leaf, revocations }
  const own = issueOwnLeaf(authority, identity, nowMs, leaf?.kind)
  await saveGrant(folder, { leaf: own, roots })
  return { identity, authority, roots, leaf: own, revocations }
}

/** Undefined if missing, or if its issuer has been retired. */
export async function readLeaf(folder: TrustFolder, place: LeafContext): Promise<Leaf | undefined> {
  const record = await folder.read(leafName)
  if (record === undefined) return undefined
  try {
    return readLeafRecord(record, place)
  } catch (error) {
    if (Fault.is(error) && error.code === 'certificate-invalid') return undefined
    throw damaged(leafName, Fault.is(error) ? error.message : 'it cannot be read')
  }
}

const identityName = 'identity'
const leafName = 'leaf'
const rootsName = 'roots'
const authorityName = 'authority'
const rootsKind = 'troupe roots 1\n'
const rootsBytesMax = 3 * certificateBytesMax

/** Undefined if it was not made yet. */
export async function readIdentity(folder: TrustFolder): Promise<IdentityKey | undefined> {
  const record = await folder.read(identityName)
  return record === undefined ? undefined : within(identityName, () => IdentityKey.read(record))
}

export function saveIdentity(folder: TrustFolder, identity: IdentityKey): Promise<void> {
  return folder.write(identityName, identity.protobuf())
}

/** Undefined on a node without the authority's key. */
export async function readAuthority(folder: TrustFolder): Promise<Authority | undefined> {
  const record = await folder.read(authorityName)
  return record === undefined
    ? undefined
    : within(authorityName, () => Authority.read(folder.cluster, record))
}

export function saveAuthority(folder: TrustFolder, authority: Authority): Promise<void> {
  return folder.write(authorityName, authority.record())
}

export function removeAuthority(folder: TrustFolder): Promise<void> {
  return folder.remove(authorityName)
}

/** Writes the leaf last, because its presence marks the join as complete. */
export async function saveGrant(folder: TrustFolder, { leaf, roots }: Grant): Promise<void> {
  await folder.write(rootsName, writeRoots(roots))
  await folder.write(leafName, writeLeafRecord(leaf))
}

/** @throws {Fault} `authority-missing` */
export function noAuthority(path: string): Fault {
  return new Fault('authority-missing', `Cannot sign with the authority's key: "${path}" does not have it`, {
    hint: 'Use the folder of a voter; "nodes" lists them.',
    details: { path },
  })
}

/** The trusted roots; undefined before the node has joined. */
export async function readRoots(folder: TrustFolder): Promise<readonly string[] | undefined> {
  const record = await folder.read(rootsName)
  if (record === undefined) return undefined
  return within(rootsName, () => {
    const fields = readFields(rootsKind, record, rootsBytesMax)
    return [...fields.keys()].map((number) =>
      pemOf(field(fields, number, 1, certificateBytesMax), 'CERTIFICATE'),
    )
  })
}

function writeRoots(roots: readonly string[]): Uint8Array {
  return writeFields(rootsKind, new Map(roots.map((root, index) => [index + 1, certificateFromPem(root)])))
}

/** A file that decrypts but does not parse is from another version or inconsistent with the rest. */
function within<T>(name: string, read: () => T): T {
  try {
    return read()
  } catch (error) {
    throw damaged(name, Fault.is(error) ? error.message : 'it cannot be read')
  }
}

function notJoined(path: string): Fault {
  return new Fault('trust-missing', `Cannot use the trust folder "${path}": the node has not joined yet`, {
    hint: 'Join with "cluster join TOKEN".',
    details: { path },
  })
}
