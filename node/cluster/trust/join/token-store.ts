// Stores the hashes of issued join tokens and which peer spent each.
import { toHex } from '../../../../runtime/base/bytes/text-encodings.ts'
import { Mutex } from '../../../../runtime/base/mutex.ts'
import { secretBytes, sha256 } from '../../../../transports/libp2p/identity/keys.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import {
  field,
  malformed,
  readFields,
  textBytes,
  textField,
  timeBytes,
  timeField,
  writeFields,
} from '../tlv.ts'
import {
  tokenAddressCharactersMax,
  tokenAddressesMax,
  tokenExpired,
  tokenIdBytes,
  tokenSecretBytes,
} from './join-token.ts'
import type { NodeKind, PeerId } from '../../../../runtime/contracts/transport.ts'
import type { JoinToken } from './join-token.ts'
import type { TrustFolder } from '../trust-folder.ts'

export const tokenLifeMsDefault = 3_600_000
export const tokenLifeMsBounds: readonly [number, number] = [1_000, 604_800_000]
/** Join tokens that a node keeps at once, spent or not. */
export const tokensMax = 1_000

/** Node kinds that a token can grant; only the founder is `initial`. */
export type JoinKind = Exclude<NodeKind, 'initial'>
export const joinKinds: readonly JoinKind[] = ['trusted', 'local', 'proxy']

export interface TokenRequest {
  /** The node kind to grant. Default `trusted`. */
  readonly kind?: JoinKind | undefined
  /** Multiaddrs of join servers. */
  readonly addresses: readonly string[]
  /** Fingerprint of the signing root. */
  readonly fingerprint: string
  readonly lifeMs?: number | undefined
}

/** Proof of possession of a token's secret. */
export interface PresentedToken {
  readonly id: string
  /** @param hash of the secret */
  isProvenBy(hash: Uint8Array): boolean
}

/** A trust folder, which must be locked to spend tokens, or a shared table in which the first write of a name wins. */
export type TokenRecords = Pick<TrustFolder, 'cluster' | 'read' | 'write' | 'remove' | 'names'>

export class TokenStore {
  readonly #folder: TokenRecords
  readonly #spending = new Mutex()

  constructor(folder: TokenRecords) {
    this.#folder = folder
  }

  /**
   * Creates a token and deletes expired ones.
   * @throws {Fault} `life-invalid` · `address-invalid` · `tokens-full` · `disk-failed`
   */
  async make(order: TokenRequest, nowMs: number): Promise<JoinToken> {
    const { addresses, fingerprint, lifeMs = tokenLifeMsDefault, kind = 'trusted' } = order
    checkLife(lifeMs)
    checkAddresses(addresses)
    const kept = await this.#sweep(nowMs)
    if (kept >= tokensMax) throw full(kept)
    const secret = secretBytes(tokenSecretBytes)
    const id = toHex(secretBytes(tokenIdBytes))
    const endsMs = nowMs + lifeMs
    const record = new Map([
      [1, sha256(secret)],
      [2, timeBytes(endsMs)],
      [3, textBytes(kind)],
    ])
    await this.#folder.write(`${tokensFolder}/${id}`, writeFields(tokenKind, record))
    return { cluster: this.#folder.cluster, id, secret, fingerprint, endsMs, addresses }
  }

  /**
   * Durably binds a token to a peer. That peer may reuse it until it expires, since a response can be lost.
   * @returns the granted node kind
   * @throws {Fault} `token-unknown` · `token-expired` · `token-spent` · `disk-failed`
   */
  spend(token: PresentedToken, peer: PeerId, nowMs: number): Promise<JoinKind> {
    return this.#spending.run(() => this.#spend(token, peer, nowMs))
  }

  /** The peer that spent a token, if any. */
  async spentBy(id: string): Promise<PeerId | undefined> {
    const spent = await this.#folder.read(`${tokensFolder}/${id}${spentEnding}`)
    return spent === undefined
      ? undefined
      : textField(readFields(spentKind, spent, tokenRecordBytesMax), 1, 128)
  }

  async #spend(token: PresentedToken, peer: PeerId, nowMs: number): Promise<JoinKind> {
    const name = `${tokensFolder}/${token.id}`
    const record = await this.#folder.read(name)
    if (record === undefined) throw unknown()
    const { hash, endsMs, kind } = readRecord(record)
    // A wrong secret must be indistinguishable from an unknown token.
    if (!token.isProvenBy(hash)) throw unknown()
    if (nowMs >= endsMs) throw tokenExpired(endsMs)
    const spent = await this.spentBy(token.id)
    if (spent !== undefined) {
      if (spent !== peer) throw taken()
      return kind
    }
    const by = new Map([
      [1, textBytes(peer)],
      [2, timeBytes(nowMs)],
    ])
    await this.#folder.write(`${name}${spentEnding}`, writeFields(spentKind, by))
    if ((await this.spentBy(token.id)) !== peer) throw taken()
    return kind
  }

  /**
   * Deletes expired tokens.
   * @returns how many are left
   */
  async #sweep(nowMs: number): Promise<number> {
    const names = await this.#folder.names(tokensFolder)
    const ids = names.filter((name) => !name.endsWith(spentEnding))
    let left = 0
    for (const id of ids) {
      const record = await this.#folder.read(`${tokensFolder}/${id}`)
      if (record !== undefined && nowMs < readRecord(record).endsMs) left++
      else await this.#forget(id)
    }
    return left
  }

  /** Deletes the token before its spent marker, so that a crash cannot make it reusable. */
  async #forget(id: string): Promise<void> {
    await this.#folder.remove(`${tokensFolder}/${id}`)
    await this.#folder.remove(`${tokensFolder}/${id}${spentEnding}`)
  }
}

const tokensFolder = 'tokens'
const spentEnding = '.spent'
const tokenKind = 'troupe token 1\n'
const spentKind = 'troupe spent 1\n'
const tokenRecordBytesMax = 1_024

interface TokenRecord {
  readonly hash: Uint8Array
  readonly endsMs: number
  readonly kind: JoinKind
}

function readRecord(record: Uint8Array): TokenRecord {
  const fields = readFields(tokenKind, record, tokenRecordBytesMax)
  const word = textField(fields, 3, 16)
  const kind = joinKinds.find((one) => one === word)
  if (kind === undefined) throw malformed('a token has an unknown node kind')
  return { hash: field(fields, 1, 32), endsMs: timeField(fields, 2), kind }
}

function checkLife(lifeMs: number): void {
  const [min, max] = tokenLifeMsBounds
  if (lifeMs >= min && lifeMs <= max) return
  throw new Fault(
    'life-invalid',
    `Cannot use a token lifetime of ${lifeMs} ms: expected ${min} to ${max} ms`,
    {
      hint: 'Choose a lifetime within the bounds; the default is one hour.',
    },
  )
}

function checkAddresses(addresses: readonly string[]): void {
  const isFit = addresses.every((one) => one.length <= tokenAddressCharactersMax && /^[!-~]+$/.test(one))
  if (isFit && addresses.length <= tokenAddressesMax) return
  throw new Fault(
    'address-invalid',
    `Cannot put ${addresses.length} addresses into a token: one of them is too long or has spaces, or they are more than ${tokenAddressesMax}`,
    {
      hint: 'Give the addresses under which other machines reach this node, such as /ip4/10.0.0.1/tcp/4001.',
    },
  )
}

function full(count: number): Fault {
  return new Fault('tokens-full', `Cannot create another token: ${count} of ${tokensMax} are still valid`, {
    hint: 'Use an existing token, or wait until some expire.',
  })
}

function unknown(): Fault {
  return new Fault('token-unknown', 'Cannot join: the cluster does not know the token', {
    hint: 'Copy the whole token, or make a new one with "cluster token".',
  })
}

function taken(): Fault {
  return new Fault('token-spent', 'Cannot join: another node has spent the token', {
    hint: 'Make a new token with "cluster token"; if no other node should have had this one, revoke that node.',
  })
}
