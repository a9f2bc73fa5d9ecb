// A verifiable audit log: an RFC 9162 Merkle tree with co-signed checkpoints.
export { app } from './app.ts'
export { ledger } from './ledger.ts'
export { verifyExport } from './offline.ts'
export type { EntryFilter, Ledger } from './ledger.ts'
export type { Checkpoint, Entry, InclusionProof, NewEntry } from './verify/formats.ts'
export type { Trust, Verified } from './verify/verifier.ts'
