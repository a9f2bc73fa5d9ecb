// Encodes payloads, replies and topic messages in the codec that a client has chosen.
import { isRef } from '../../../runtime/messaging/ref.ts'
import { fromExactJson, toExactJson, unencodable } from '../../../transports/codec/exact-json.ts'
import { requestInvalid } from './fault-status.ts'
import { checkCharacters, checkDepth } from './json.ts'
import { toReplyJson } from '../../platform/json/reply-json.ts'
import type { Codec } from '../../client/protocol.ts'

/** Undefined is plain JSON. @throws {Fault} `request-invalid` */
export function readCodec(codec: unknown): Codec | undefined {
  if (codec === undefined || codec === 'exact') return codec
  throw requestInvalid('"codec" must be "exact" or absent')
}

/** @throws {Fault} `request-invalid` */
export function decodePayload(json: unknown, codec: Codec | undefined): unknown {
  if (codec === undefined) checkDepth(json, 1)
  const payload = codec === undefined ? json : decodeExact(json)
  checkCharacters(json)
  return payload
}

function decodeExact(json: unknown): unknown {
  try {
    return fromExactJson(json, refuseRef)
  } catch (error) {
    throw requestInvalid(`its payload is invalid (${(error as Error).message})`)
  }
}

/** @throws {Fault} `payload-unencodable` */
export function encodeReply(value: unknown, codec: Codec | undefined): unknown {
  if (codec === undefined) return toReplyJson(value)
  try {
    return toExactJson(value, isRef)
  } catch (error) {
    throw unencodable('send the reply', error)
  }
}

/** A ref would let a client make the receiver send to an actor that is not exposed. */
function refuseRef(): never {
  throw new TypeError('a client cannot send a ref')
}
