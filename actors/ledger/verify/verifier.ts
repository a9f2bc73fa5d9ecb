// Verifies checkpoints, proofs and exports without trusting the server. Throws an error that says what is wrong.
import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, hexToBytes, utf8ToBytes } from '@noble/hashes/utils.js'
import { ml_dsa65 } from '@noble/post-quantum/ml-dsa.js'
import { tryParseJson } from '../../shared/values.ts'
import { exportHeader, signedText } from './formats.ts'
import { RootBuilder, checkConsistency, checkInclusion, isCount, isHash } from './merkle.ts'
import type { Checkpoint, InclusionProof, LogHead, Signature } from './formats.ts'
import type { Hasher } from './merkle.ts'

/** What the verifier knew beforehand. Without it, a file that was rewritten and signed with new keys passes. */
export interface Trust {
  /** Fingerprints of keys that must all have signed. */
  readonly keys?: readonly string[] | undefined
  /** An earlier checkpoint that the ledger must extend. */
  readonly checkpoint?: Checkpoint | undefined
}

export interface Verified extends LogHead {
  /** The fingerprint of the log's key. */
  readonly key: string
  readonly witnesses: readonly { readonly name: string; readonly key: string }[]
  /** Whether a known key or checkpoint was given. */
  readonly isPinned: boolean
  /** Set if a proof of this one entry was verified. */
  readonly index?: number
}

const hasher: Hasher = {
  leaf: (text) => bytesToHex(sha256(utf8ToBytes(`\0${text}`))),
  parent: (left, right) => bytesToHex(sha256(hexToBytes(`01${left}${right}`))),
}

export function verifyCheckpoint(checkpoint: Checkpoint, trust: Trust = {}): Verified {
  if (!isCheckpoint(checkpoint)) throw new Error('the checkpoint is missing or malformed')
  const { origin, size, root } = checkpoint
  const key = verifySignature(checkpoint, checkpoint.log)
  const witnesses = checkpoint.witnesses.map((witness) => ({
    name: witness.name,
    key: verifySignature(checkpoint, witness),
  }))
  const signers = new Set([key, ...witnesses.map((witness) => witness.key)])
  if (signers.size <= witnesses.length) throw new Error('one key is listed as several signers')
  const { keys = [], checkpoint: known } = trust
  const absent = keys.find((required) => !signers.has(required.trim().toLowerCase()))
  if (absent !== undefined) throw new Error(`the checkpoint is not signed by the key ${absent}`)
  if (known !== undefined) {
    if (verifyCheckpoint(known).key !== key)
      throw new Error('it is signed by another key than the known checkpoint')
    if (size < known.size)
      throw new Error(
        `it is truncated or outdated: it has ${size} entries and the known checkpoint has ${known.size}`,
      )
  }
  return { origin, size, root, key, witnesses, isPinned: known !== undefined || keys.length > 0 }
}

export function verifyInclusion(
  { index, leaf, proof, checkpoint }: InclusionProof,
  trust: Trust = {},
): Verified {
  const verified = verifyCheckpoint(checkpoint, trust)
  if (trust.checkpoint !== undefined && trust.checkpoint.root !== checkpoint.root) {
    throw new Error('the proof is for another checkpoint: verify it by key, or verify a full export')
  }
  if (checkInclusion(hasher, { index, hash: hasher.leaf(leaf) }, checkpoint, proof))
    return { ...verified, index }
  throw new Error(`entry ${index} does not match the signed root`)
}

export function verifyExtension(
  known: Checkpoint,
  checkpoint: Checkpoint,
  proof: readonly string[],
): Verified {
  const verified = verifyCheckpoint(checkpoint, { checkpoint: known })
  if (known.size > 0 && !checkConsistency(hasher, known, checkpoint, proof)) throw forked(known)
  return verified
}

/** Verifies an export or a saved proof, in constant memory. */
export async function verifyFile(
  lines: AsyncIterable<string> | Iterable<string>,
  trust: Trust = {},
): Promise<Verified> {
  const content = contentLines(lines)
  const header = await readHeader(content)
  if ('leaf' in header) {
    if ((await content.next()).done !== true) throw new Error('there is unsigned text after the proof')
    return verifyInclusion(header as unknown as InclusionProof, trust)
  }
  if (header['format'] !== exportHeader.format) throw new Error('it is not a ledger export or proof')
  if (header['version'] !== exportHeader.version)
    throw new Error('its format needs a newer version of Troupe')
  const verified = verifyCheckpoint(header['checkpoint'] as Checkpoint, trust)
  const tree = new RootBuilder(hasher)
  const known = trust.checkpoint
  let isForked = false
  for await (const leaf of content) {
    if (tree.size === verified.size)
      throw new Error(`there is unsigned text after the ${tree.size} signed entries`)
    if (!leaf.startsWith(`{"index":${tree.size},`))
      throw new Error(`entry ${tree.size} is missing, out of order or reformatted`)
    tree.add(hasher.leaf(leaf))
    if (tree.size === known?.size) isForked = tree.root !== known.root
  }
  if (tree.size < verified.size)
    throw new Error(`it is truncated: it has ${tree.size} of ${verified.size} entries`)
  if (tree.root !== verified.root)
    throw new Error('an entry was edited: the entries do not match the signed root')
  if (isForked && known !== undefined) throw forked(known)
  return verified
}

/** Reads a saved checkpoint, or the one in an export or proof. */
export async function readCheckpoint(lines: AsyncIterable<string>): Promise<Checkpoint> {
  const content = contentLines(lines)
  const header = await readHeader(content)
  await content.return(undefined)
  const checkpoint = (header['checkpoint'] ?? header) as Checkpoint
  verifyCheckpoint(checkpoint)
  return checkpoint
}

/** Drops blank lines, and unwraps an export that was saved from the HTTP stream or with `--json`. */
async function* contentLines(lines: AsyncIterable<string> | Iterable<string>): AsyncGenerator<string> {
  for await (const raw of lines) {
    const line = raw.trim()
    const wrapped = /^("\{|\{"data":)/.test(line) ? tryParseJson(line) : undefined
    const text = (wrapped as { data?: unknown } | undefined)?.data ?? wrapped
    if (typeof text === 'string') yield* text.split('\n')
    else if (line !== '') yield line
  }
}

/** Reads the first JSON object, which may be indented over several lines. */
async function readHeader(content: AsyncIterator<string>): Promise<Record<string, unknown>> {
  let text = ''
  for (let count = 0; count < 500; count++) {
    const next = await content.next()
    if (next.done === true) break
    text += next.value
    if (!text.startsWith('{')) break
    const header = tryParseJson(text)
    if (header !== undefined) return header as Record<string, unknown>
  }
  throw new Error(
    text === '' ? 'it is empty' : 'it does not start with the JSON of a ledger export, proof or checkpoint',
  )
}

function isCheckpoint(value: unknown): boolean {
  const { origin, size, root, log, witnesses } = Object(value) as Record<string, unknown>
  if (!isLine(origin) || !isCount(size) || !isHash(root) || !Array.isArray(witnesses)) return false
  return [log, ...(witnesses as unknown[])].every((signer) => isLine((Object(signer) as Signature).name))
}

function isLine(value: unknown): boolean {
  return typeof value === 'string' && /^\P{C}{1,256}$/u.test(value)
}

/** Returns the fingerprint of the signer's key. */
function verifySignature(head: LogHead, { name, publicKey, signature }: Signature): string {
  const problem = `the signature of "${name}" is not valid`
  try {
    const key = fromBase64(publicKey)
    if (ml_dsa65.verify(fromBase64(signature), utf8ToBytes(signedText(head, name)), key))
      return bytesToHex(sha256(key))
  } catch (cause) {
    throw new Error(problem, { cause })
  }
  throw new Error(problem)
}

function fromBase64(text: string): Uint8Array {
  return Uint8Array.from(atob(text), (character) => character.charCodeAt(0))
}

function forked(known: Checkpoint): Error {
  return new Error(`it is a fork: its first ${known.size} entries differ from the known checkpoint`)
}
