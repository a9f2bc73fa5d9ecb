// Operator commands on a trust folder: init, token, join, revoke and rotate. They need no running node.
import { IdentityKey } from '../../../transports/libp2p/identity/identity-key.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { Authority } from './authority.ts'
import { isClusterId, makeClusterId } from './cluster-id.ts'
import { readToken } from './join/join-token.ts'
import { issueOwnLeaf } from './leaf.ts'
import { fingerprintOf } from '../../../transports/libp2p/identity/verify-peer.ts'
import { permitFounding } from './founding.ts'
import { requestJoin } from './join/request-join.ts'
import { markStoreMember } from './store-membership.ts'
import { addRevocation } from './revocations.ts'
import type { JoinKind } from './join/token-store.ts'
import {
  saveAuthority,
  saveGrant,
  saveIdentity,
  readIdentity,
  readLeaf,
  readRoots,
  removeAuthority,
  Trust,
} from './trust.ts'
import { TrustFolder } from './trust-folder.ts'
import { folderJoinTokens } from './join/join-tokens.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { PeerId } from '../../../runtime/contracts/transport.ts'
import type { AuthorityStage } from './authority.ts'
import type { JoinToken } from './join/join-token.ts'
import type { SendJoinRequest } from './join/request-join.ts'
import type { Revocation } from './revocations.ts'
import type { TrustFolderOptions } from './trust-folder.ts'

export interface TrustCommandOptions extends TrustFolderOptions {
  readonly clock: Clock
}

export interface FoundOptions extends TrustCommandOptions {
  /** 16 lowercase base32 characters; random by default. */
  readonly cluster?: string | undefined
  /** Certificate lifetime; default `leafLifeMsDefault`. */
  readonly leafLifeMs?: number | undefined
}

/** A node's identity in a cluster. */
export interface Founded {
  readonly cluster: string
  readonly peer: PeerId
}

/**
 * Founds a cluster: makes the authority, and its first node.
 * @throws {Fault} `trust-taken` · `passphrase-invalid` · `life-invalid` · `cluster-invalid` · `key-exposed` · `disk-failed`
 */
export async function foundCluster(path: string, options: FoundOptions): Promise<Founded> {
  const { clock, cluster = makeClusterId(), leafLifeMs } = options
  if (!isClusterId(cluster)) throw invalidCluster(cluster)
  const nowMs = clock.wall()
  const authority = Authority.make(cluster, nowMs, leafLifeMs)
  const folder = await TrustFolder.make(path, cluster, options)
  await permitFounding(folder, options.disk)
  const identity = IdentityKey.make()
  await saveIdentity(folder, identity)
  await saveAuthority(folder, authority)
  await saveGrant(folder, { leaf: issueOwnLeaf(authority, identity, nowMs), roots: authority.roots })
  return { cluster, peer: identity.peer }
}

export interface TokenCommandOptions extends TrustCommandOptions {
  /** Multiaddrs of nodes with the authority's key. */
  readonly addresses: readonly string[]
  /** Default `tokenLifeMsDefault`. */
  readonly lifeMs?: number | undefined
  /** The node kind to grant. Default `trusted`. */
  readonly kind?: JoinKind | undefined
}

/**
 * Creates a token; also works while the node runs.
 * @returns the token text, a secret
 * @throws {Fault} `authority-missing` · those of `TokenStore.make` and `TrustFolder.open`
 */
export async function makeToken(path: string, options: TokenCommandOptions): Promise<string> {
  const { clock, addresses, lifeMs, kind } = options
  const folder = await TrustFolder.open(path, options)
  return (await folderJoinTokens(folder, clock, () => addresses).create({ lifeMs, kind })).token
}

/** A channel to a token's join server, which must first pass `verifyByFingerprint`. */
export interface JoinChannel {
  /** See writeJoinRequest. */
  readonly binding: Uint8Array
  readonly ask: SendJoinRequest
}

export interface JoinOptions extends TrustCommandOptions {
  readonly call: (token: JoinToken) => Promise<JoinChannel>
}

/**
 * Joins a cluster. May be called again with the same token, or another one of the same cluster, if it has failed half way.
 * @throws {Fault} `token-invalid` · `trust-taken` it has joined already, or another cluster · those of `requestJoin`, `call` and TrustFolder
 */
export async function joinCluster(path: string, text: string, options: JoinOptions): Promise<Founded> {
  const token = readToken(text)
  const folder = await openOrMake(path, token.cluster, options)
  const lock = await folder.lock()
  try {
    return await joinWith(token, folder, options)
  } finally {
    await lock.release()
  }
}

async function joinWith(
  token: JoinToken,
  folder: TrustFolder,
  { clock, call, disk }: JoinOptions,
): Promise<Founded> {
  if (folder.cluster !== token.cluster || (await hasUsableLeaf(folder, token, clock))) throw joined(folder)
  // Persist the identity first, so that a retry after a lost response comes from the same peer.
  const identity = (await readIdentity(folder)) ?? IdentityKey.make()
  await saveIdentity(folder, identity)
  const { binding, ask } = await call(token)
  const grant = await requestJoin(token, { identity, clock, binding }, ask)
  if (grant.isStore === true) await markStoreMember(folder.path, disk)
  await saveGrant(folder, grant)
  await removeAuthority(folder)
  return { cluster: token.cluster, peer: identity.peer }
}

/** False if the certificate is missing or expired, or if the node has missed a rotation of the authority. */
async function hasUsableLeaf(folder: TrustFolder, token: JoinToken, clock: Clock): Promise<boolean> {
  const identity = await readIdentity(folder)
  const roots = (await readRoots(folder)) ?? []
  if (identity === undefined || roots[0] === undefined || fingerprintOf(roots[0]) !== token.fingerprint)
    return false
  const nowMs = clock.wall()
  const leaf = await readLeaf(folder, { cluster: folder.cluster, peer: identity.peer, roots, nowMs })
  return leaf !== undefined && leaf.endsMs > nowMs
}

/**
 * Revokes a node or a certificate. A running node picks it up on its next `reload`.
 * @throws {Fault} those of `addRevocation` and `TrustFolder.open`
 */
export async function revoke(
  path: string,
  revocation: Omit<Revocation, 'atMs'>,
  options: TrustCommandOptions,
): Promise<void> {
  const folder = await TrustFolder.open(path, options)
  await addRevocation(folder, { ...revocation, atMs: options.clock.wall() })
}

/**
 * Advances the authority's rotation offline. A running node uses `Trust.rotate`.
 * @throws {Fault} `folder-locked` · `authority-missing` · `rotation-early` · those of `TrustFolder.open`
 */
export async function rotateAuthority(path: string, options: TrustCommandOptions): Promise<AuthorityStage> {
  const folder = await TrustFolder.open(path, options)
  await using trust = await Trust.open(folder, options.clock)
  return (await trust.rotate()).stage
}

async function openOrMake(path: string, cluster: string, options: TrustCommandOptions): Promise<TrustFolder> {
  try {
    return await TrustFolder.open(path, options)
  } catch (error) {
    if (Fault.is(error) && error.code === 'trust-missing') return TrustFolder.make(path, cluster, options)
    throw error
  }
}

function joined({ path, cluster }: TrustFolder): Fault {
  return new Fault(
    'trust-taken',
    `Cannot join with "${path}": it belongs to a node of cluster ${cluster} already`,
    {
      hint: 'Choose another folder, or move this one away if the node is to leave its cluster.',
      details: { path, cluster },
    },
  )
}

function invalidCluster(cluster: string): Fault {
  return new Fault(
    'cluster-invalid',
    `Cannot found a cluster: its id must be 16 characters from a-z and 2-7 (got ${cluster.length} characters)`,
    {
      hint: 'Omit the id to generate one.',
    },
  )
}
