// Verifies the server's answers against the last checkpoint that this browser accepted.
import { call } from 'troupe/inspector'
import { verifyCheckpoint, verifyExtension } from '../verify/verifier.ts'
import type { Checkpoint } from '../verify/formats.ts'
import type { Verified } from '../verify/verifier.ts'

const storageKey = 'troupe.ledger.checkpoint.v1'

export type Verdict =
  | { readonly verified: Verified; readonly checkpoint: Checkpoint; readonly knownSize: number | undefined }
  | { readonly problem: string }

export function knownCheckpoint(): Checkpoint | undefined {
  const stored = localStorage.getItem(storageKey)
  return stored === null ? undefined : (JSON.parse(stored) as Checkpoint)
}

export function forgetCheckpoint(): void {
  localStorage.removeItem(storageKey)
}

/** `known` must have been read before `checkpoint` was requested, or an honest answer could look truncated. */
export async function verifyAgainst(known: Checkpoint | undefined, checkpoint: Checkpoint): Promise<Verdict> {
  const range = { from: known?.size ?? checkpoint.size, to: checkpoint.size }
  const proof =
    range.from < range.to ? (await call<{ proof: string[] }>('ledger consistency', range)).proof : []
  try {
    const verified =
      known === undefined ? verifyCheckpoint(checkpoint) : verifyExtension(known, checkpoint, proof)
    if (checkpoint.size >= (knownCheckpoint()?.size ?? 0))
      localStorage.setItem(storageKey, JSON.stringify(checkpoint))
    return { verified, checkpoint, knownSize: known?.size }
  } catch (error) {
    return { problem: (error as Error).message }
  }
}
