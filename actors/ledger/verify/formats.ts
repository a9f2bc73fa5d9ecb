// The formats of entries, checkpoints, proofs and exports.
import type { TreeHead } from './merkle.ts'

export interface NewEntry {
  /** What happened, such as `login` or `vote.cast`. */
  readonly kind: string
  /** Who did it. */
  readonly actor: string
  readonly subject?: string | undefined
  /** Default `ok`. */
  readonly outcome?: string | undefined
  /** JSON. Entries cannot be deleted, so leave out secrets. */
  readonly data?: unknown
  /** Appending a recent ID again returns the index of the first entry. */
  readonly id?: string | undefined
}

export interface Entry extends NewEntry {
  readonly index: number
  /** An ISO 8601 time, by the clock of `node`. */
  readonly at: string
  readonly node: string
}

/** An ML-DSA-65 signature of `signedText`. Key and signature are base64. */
export interface Signature {
  readonly name: string
  readonly publicKey: string
  readonly signature: string
}

export interface LogHead extends TreeHead {
  readonly origin: string
}

export interface Checkpoint extends LogHead {
  readonly log: Signature
  /** Nodes that found this tree consistent with everything that they signed before. */
  readonly witnesses: readonly Signature[]
}

export interface InclusionProof {
  readonly index: number
  /** The entry exactly as it was hashed. */
  readonly leaf: string
  readonly proof: readonly string[]
  readonly checkpoint: Checkpoint
}

/** With a `checkpoint`, the first line of an export. Each further line is a leaf. */
export const exportHeader = { format: 'troupe-ledger', version: 1 } as const

export function signedText({ origin, size, root }: LogHead, signer: string): string {
  return `troupe-checkpoint 1\n${origin}\n${size}\n${root}\n${signer}\n`
}
