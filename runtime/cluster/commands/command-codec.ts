// Encodes and decodes cluster commands and their results.
import { describeThrown } from '../../faults/thrown.ts'
import { Fault } from '../../faults/fault.ts'
import { commandBytesMax } from '../raft/entry.ts'
import { resultSchema } from './result-schema.ts'
import { batchMax } from './command.ts'
import { ByteReader } from '../../base/bytes/byte-reader.ts'
import { requiredVersionOf } from '../state/cluster-version.ts'
import { commandSchema } from './command-schema.ts'
import { fromBytes, toBytes } from '../../base/bytes/schema.ts'
import type { CommandResult, Refusal } from './result.ts'
import type { Claim, Command } from './command.ts'

/** Format of results. Only the proposer reads a result, and it supports the command. */
const format = 1
/** Encoding overhead per claim and per command. */
const claimHeadBytes = 32

/** The result of a malformed log entry; must be the same on all nodes. */
export const refusedCommand: Refusal = {
  type: 'refused',
  code: 'command-malformed',
  why: 'it is malformed or has another version',
}

/** @throws {Fault} `command-invalid` a field is too long or invalid */
export function encodeCommand(command: Command): Uint8Array {
  try {
    return toBytes(commandSchema, requiredVersionOf(command), command)
  } catch (error) {
    const { message } = describeThrown(error)
    throw new Fault('command-invalid', `Cannot propose a "${command.type}" to the cluster: ${message}`, {
      hint: 'Correct the named field; docs/reference/limits.md lists the size limits.',
      cause: error,
    })
  }
}

/** Never throws. @returns undefined if malformed or from a newer cluster version */
export function decodeCommand(bytes: Uint8Array): Command | undefined {
  try {
    const formatLevel = encodedVersionOf(bytes)
    const command = fromBytes(commandSchema, formatLevel, bytes)
    return requiredVersionOf(command) === formatLevel ? command : undefined
  } catch {
    return undefined
  }
}

/** The cluster version that an encoded command declares; 0 if unreadable. */
export function encodedVersionOf(bytes: Uint8Array): number {
  return new ByteReader(bytes).number()
}

/** @returns at most `answerBytesMax` of the council, for an answer to a command that was decoded */
export function encodeResult(answer: CommandResult): Uint8Array {
  return toBytes(resultSchema, format, answer)
}

/** @throws {Fault} `answer-malformed` */
export function decodeResult(bytes: Uint8Array): CommandResult {
  try {
    return fromBytes(resultSchema, format, bytes)
  } catch (error) {
    const { message } = describeThrown(error)
    throw new Fault('answer-malformed', `Cannot read an answer of ${bytes.byteLength} bytes: ${message}`, {
      hint: 'Ask another node: this one is broken, hostile, or of another version.',
      cause: error,
    })
  }
}

/** How many leading claims fit in one command; at least one unless empty. */
export function claimsThatFit(claims: readonly Claim[]): number {
  let left = commandBytesMax - claimHeadBytes
  const end = claims.findIndex(({ top: rootPath, definition, spec }, index) => {
    left -= claimHeadBytes + rootPath.length + definition.length + spec.byteLength
    return index >= batchMax || (left < 0 && index > 0)
  })
  return end < 0 ? claims.length : end
}
