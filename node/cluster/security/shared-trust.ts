// Distributes root certificates and revocations to all nodes through the council.
import { createHash } from 'node:crypto'
import { fromBase64, toBase64 } from '../../../transports/libp2p/identity/byte-text.ts'
import { ofAgreedName } from '../../trust/revocations.ts'
import type { ClusterChange } from '../../../runtime/cluster/state/change.ts'
import type { ClusterFacts } from '../../../runtime/cluster/state/cluster-facts.ts'
import type { Command } from '../../../runtime/cluster/commands/command.ts'
import type { EndorsedRoots } from '../../trust/endorsement.ts'
import type { Revocation } from '../../trust/revocations.ts'

/** This setting holds the chunk count and hash; chunks are stored under numbered subkeys. */
const rootsKey = 'trust.roots'
/** Chunk size. Certificates exceed the size limit of one setting. */
export const rootsPieceCharactersMax = 4_000
export const rootsPiecesMax = 16

/** The local trust store. */
export interface OwnTrust {
  readonly authority: { readonly endorsed: EndorsedRoots } | undefined
  /** Must verify the signature, because a council leader could write anything. */
  acceptRoots(endorsed: EndorsedRoots): Promise<void>
  revoke(revocation: Revocation): Promise<void>
}

export interface SharedTrustDeps {
  readonly trust: OwnTrust
  facts(): ClusterFacts
  nowMs(): number
  propose(command: Command): Promise<unknown>
  /** An update failed; the node keeps its current trust state. */
  failed(fault: unknown): void
}

export class SharedTrust {
  readonly #deps: SharedTrustDeps
  #accepted = ''
  /** Serializes updates so that the latest wins. */
  #work: Promise<void> = Promise.resolve()

  constructor(deps: SharedTrustDeps) {
    this.#deps = deps
  }

  /** Syncs after joining. The authority's node also publishes its roots. */
  async begin(): Promise<void> {
    const { trust, propose } = this.#deps
    for (const peer of this.#deps.facts().revoked()) this.#revoke(peer)
    this.#applyRoots()
    if (trust.authority === undefined) return
    const { endorsed } = trust.authority
    // Signatures are randomized, so compare the signed content.
    if (rootsIn(this.#published())?.roots.join() === endorsed.roots.join()) return
    const signature = toBase64(endorsed.signature)
    const text = JSON.stringify({ roots: endorsed.roots, signature })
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
    // The authority's own roots take precedence.
    if (endorsed !== undefined && this.#deps.trust.authority === undefined)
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
    this.#work = this.#work.then(act).catch((fault: unknown) => this.#deps.failed(fault))
  }
}

/** Returns undefined if malformed. */
function rootsIn(text: string | undefined): EndorsedRoots | undefined {
  if (text === undefined) return undefined
  try {
    const { roots, signature } = Object(JSON.parse(text)) as Record<string, unknown>
    const isList = Array.isArray(roots) && roots.every((root): root is string => typeof root === 'string')
    const bytes = typeof signature === 'string' ? fromBase64(signature) : undefined
    return isList && bytes !== undefined ? { roots, signature: bytes } : undefined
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
