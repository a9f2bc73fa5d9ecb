// Raft log entries and their encoding.
import { ByteReader } from '../../base/bytes/byte-reader.ts'
import { ByteWriter } from '../../base/bytes/byte-writer.ts'

/** Bytes of a command. */
export const commandBytesMax = 262_144
/** Members that vote. */
export const votersMax = 5

/** `start` is a new leader's no-op entry; `voters` is a configuration change. */
export type EntryKind = 'command' | 'voters' | 'start'

/** An entry without index or term. Member and counter identify it for deduplication. */
export interface Proposal {
  readonly kind: EntryKind
  /** The proposer; 0 for entries that the leader generates. */
  readonly member: number
  /** Increases with each proposal, also across restarts. */
  readonly counter: number
  /** The member's proposals below this counter are finished: they can be forgotten and must not be applied. */
  readonly settled: number
  readonly data: Uint8Array
}

export interface Entry extends Proposal {
  readonly index: number
  readonly term: number
  /** The encoded entry without its index; identical on disk and on the wire. */
  readonly written: Uint8Array
}

const kinds: readonly EntryKind[] = ['command', 'voters', 'start']
/** Estimated overhead per entry. */
const headBytes = 64

export function newEntry(index: number, term: number, proposal: Proposal): Entry {
  const { kind, member, counter, settled, data } = proposal
  const writer = new ByteWriter().number(term)
  const written = writeProposal(writer, proposal).done()
  return { index, term, kind, member, counter, settled, data, written }
}

export function writeProposal(writer: ByteWriter, proposal: Proposal): ByteWriter {
  return writer
    .byte(kinds.indexOf(proposal.kind))
    .number(proposal.member)
    .number(proposal.counter)
    .number(proposal.settled)
    .bytes(proposal.data)
}

/** Decodes an entry as views of the input. Check the reader for errors. */
export function readEntry(reader: ByteReader, index: number): Entry {
  const from = reader.at
  const term = reader.number()
  const proposal = readProposal(reader)
  return { index, term, ...proposal, written: reader.since(from) }
}

export function readProposal(reader: ByteReader): Proposal {
  const kind = kinds[reader.byte(kinds.length - 1)] ?? 'command'
  const member = reader.number()
  const counter = reader.number()
  const settled = reader.number()
  return { kind, member, counter, settled, data: reader.bytes(commandBytesMax) }
}

/** The size that counts against limits. */
export function entryBytes(entry: Proposal): number {
  return entry.data.length + headBytes
}

export function encodeVoters(voters: readonly number[]): Uint8Array {
  return new ByteWriter().numbers(voters).done()
}

/** @returns undefined if malformed */
export function decodeVoters(bytes: Uint8Array): readonly number[] | undefined {
  const reader = new ByteReader(bytes)
  const voters = reader.numbers(votersMax)
  const isList = voters.every((voter, i) => voter > (voters[i - 1] ?? 0))
  return reader.isDone && isList && voters.length > 0 ? voters : undefined
}
