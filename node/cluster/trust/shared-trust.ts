// Distributes root certificates and revocations to all nodes through the council.
import { createHash } from 'node:crypto'
import { toBase64 } from '../../../runtime/base/bytes/text-encodings.ts'
import { Mutex } from '../../../runtime/base/mutex.ts'
import { fromBase64 } from '../../../transports/libp2p/identity/byte-text.ts'
import { ofAgreedName } from './revocations.ts'
import type { ClusterChange } from '../../../runtime/cluster/state/change.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Command } from '../../../runtime/cluster/commands/command.ts'
import type { EndorsedRoots } from './endorsement.ts'
import type { Revocation } from './revocations.ts'

/** This setting holds the chunk count and hash; chunks are stored under numbered subkeys. */
const rootsKey = 'trust.roots'
/** Chunk size. Certificates exceed the size limit of one setting. */
export const rootsPieceCharactersMax = 4_000
export const rootsPiecesMax = 16

/** The local trust store. */
export interface OwnTrust {
  readonly authority: { readonly endorsed: EndorsedRoots; readonly revision?: number } | undefined
  /** Must verify the signature, because a council leader could write anything. */
  acceptRoots(endorsed: EndorsedRoots): Promise<void>
  revoke(revocation: Revocation): Promise<void>
}

export interface SharedTrustDeps {
  readonly trust: OwnTrust
  facts(): ClusterFacts
  nowMs(): number
  /** True on a former voter. A current one keeps an outdated key until it has fetched the new one. */
  mayDropAuthority?(): boolean
  propose(command: Command): Promise<unknown>
  /** An update failed; the node keeps its current trust state. */
  failed(fault: unknown): void
}

export class SharedTrust {
  readonly #deps: SharedTrustDeps
  #accepted = ''
  #revision = 0
  /** Serializes updates so that the latest wins. */
  readonly #work = new Mutex()

  constructor(deps: SharedTrustDeps) {
    this.#deps = deps
  }

  /** The revision of the authority whose roots are published. */
  get revision(): number {
    return this.#revision
  }

  /** Syncs after joining. A node with the latest authority also publishes its roots. */
  async begin(): Promise<void> {
    const { trust, propose } = this.#deps
    for (const peer of this.#deps.facts().revoked()) this.#revoke(peer)
    this.#applyRoots()
    if (trust.authority === undefined) return
    const { endorsed, revision = 0 } = trust.authority
    if (revision < this.#revision) return
    // Signatures are randomized, so compare the signed content.
    if (rootsIn(this.#published())?.roots.join() === endorsed.roots.join()) return
    const signature = toBase64(endorsed.signature)
    const text = JSON.stringify({ roots: endorsed.roots, signature, revision })
    for (const [index, value] of chunksOf(text).entries())
      await propose({ type: 'set', key: `${rootsKey}.${index}`, value })
    await propose({ type: 'set', key: rootsKey, value: manifestOf(text) })
  }

  changed(change: ClusterChange): void {
    if (change.type === 'peer-revoked') this.#revoke(change.peer)
    else if (change.type === 'setting-changed' && change.key === rootsKey) this.#applyRoots()
  }

  #revoke(name: string): void {
    const { trust, nowMs } = this.#deps
    const revocation = { ...ofAgreedName(name), atMs: nowMs(), reason: 'by the council' }
    this.#enqueue(() => trust.revoke(revocation))
  }

  #applyRoots(): void {
    const text = this.#published()
    if (text === undefined || text === this.#accepted) return
    this.#accepted = text
    const endorsed = rootsIn(text)
    if (endorsed === undefined) return
    this.#revision = endorsed.revision
    const { authority } = this.#deps.trust
    const isOutdated = (authority?.revision ?? 0) < endorsed.revision
    if (authority === undefined || (isOutdated && this.#deps.mayDropAuthority?.() === true))
      this.#enqueue(() => this.#deps.trust.acceptRoots(endorsed))
  }

  /** Returns the published roots if all chunks match the hash. */
  #published(): string | undefined {
    const facts = this.#deps.facts()
    const manifest = facts.setting(rootsKey)
    const count = Number(manifest?.split(' ', 1)[0] ?? 0)
    if (!(count > 0 && count <= rootsPiecesMax)) return undefined
    const pieces = Array.from({ length: count }, (_, index) => facts.setting(`${rootsKey}.${index}`) ?? '')
    const text = pieces.join('')
    return manifestOf(text) === manifest ? text : undefined
  }

  #enqueue(act: () => Promise<void>): void {
    this.#work.run(act).catch((fault: unknown) => this.#deps.failed(fault))
  }
}

/** Returns undefined if malformed. */
function rootsIn(text: string | undefined): (EndorsedRoots & { readonly revision: number }) | undefined {
  if (text === undefined) return undefined
  try {
    const { roots, signature, revision = 0 } = Object(JSON.parse(text)) as Record<string, unknown>
    const isList = Array.isArray(roots) && roots.every((root): root is string => typeof root === 'string')
    const bytes = typeof signature === 'string' ? fromBase64(signature) : undefined
    return isList && bytes !== undefined && typeof revision === 'number'
      ? { roots, signature: bytes, revision }
      : undefined
  } catch {
    return undefined
  }
}

function chunksOf(text: string): string[] {
  const count = Math.ceil(text.length / rootsPieceCharactersMax)
  return Array.from({ length: count }, (_, index) =>
    text.slice(index * rootsPieceCharactersMax, (index + 1) * rootsPieceCharactersMax),
  )
}

function manifestOf(text: string): string {
  return `${chunksOf(text).length} ${createHash('sha256').update(text).digest('hex')}`
}
