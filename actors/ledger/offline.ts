// Verifies exported files without a node.
import { createReadStream } from 'node:fs'
import { Fault } from 'troupe'
import { readLines } from './verify/lines.ts'
import type { Checkpoint } from './verify/formats.ts'
import type { Trust, Verified } from './verify/verifier.ts'

/** A file path or a stream of bytes. */
type Source = string | AsyncIterable<Uint8Array>

/** Verifies an export or a saved proof. Rejects with `ledger-invalid`, whose message says what is wrong. */
export async function verifyExport(source: Source, trust: Trust = {}): Promise<Verified> {
  const { verifyFile } = await import('./verify/verifier.ts')
  return withLines(source, (lines) => verifyFile(lines, trust))
}

export async function loadCheckpoint(source: Source): Promise<Checkpoint> {
  const { readCheckpoint } = await import('./verify/verifier.ts')
  return withLines(source, readCheckpoint)
}

async function withLines<T>(source: Source, read: (lines: AsyncIterable<string>) => Promise<T>): Promise<T> {
  const lines = readLines(typeof source === 'string' ? createReadStream(source) : source)
  try {
    return await read(lines)
  } catch (error) {
    const name = typeof source === 'string' ? `"${source}"` : 'the input'
    throw new Fault('ledger-invalid', `Cannot verify ${name}: ${(error as Error).message}`, {
      hint: 'Use the unchanged output of "ledger export" or "ledger prove". If that fails too, do not trust the ledger.',
    })
  } finally {
    await lines.return(undefined)
  }
}
