// Framing for join requests and responses: a four-byte big-endian length followed by the payload.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { exchange } from '../exchange.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { PeerStream } from '../../../../runtime/contracts/transport.ts'

export const joinFrameBytesMax = 65_536
/** How long a node waits for the response to its request for a certificate, before the request fails. */
export const joinResponseMsMax = 15_000

export function encodeJoinFrame(bytes: Uint8Array): Uint8Array {
  const frame = new Uint8Array(4 + bytes.byteLength)
  new DataView(frame.buffer).setUint32(0, bytes.byteLength)
  frame.set(bytes, 4)
  return frame
}

/** Returns the payload, undefined if the frame is incomplete, or `malformed`. */
export function decodeJoinFrame(
  bytes: Uint8Array,
  bytesMax: number = joinFrameBytesMax,
): Uint8Array | 'malformed' | undefined {
  if (bytes.byteLength < 4) return undefined
  const length = new DataView(bytes.buffer, bytes.byteOffset).getUint32(0)
  if (length === 0 || length > bytesMax || bytes.byteLength > 4 + length) return 'malformed'
  return bytes.byteLength === 4 + length ? bytes.subarray(4) : undefined
}

/**
 * Sends one request, waits for the response and closes the stream.
 * @throws {Fault} `peer-unreachable` `peer-refused`
 */
export function sendJoinRequest(
  stream: PeerStream,
  request: Uint8Array,
  clock: Clock,
  responseBytesMax: number = joinFrameBytesMax,
): Promise<Uint8Array> {
  return exchange(stream, clock, {
    request: encodeJoinFrame(request),
    timeoutMs: joinResponseMsMax,
    decode(bytes) {
      const response = decodeJoinFrame(bytes, responseBytesMax)
      return response === 'malformed' ? 'the response is malformed' : response
    },
    faultOf: (reason, hasAnswered) =>
      new Fault(
        hasAnswered ? 'peer-refused' : 'peer-unreachable',
        `Cannot ask the node at ${stream.address}: ${reason}`,
        {
          hint: "Retry, and check that node's log.",
          outcome: 'unknown',
        },
      ),
  })
}
