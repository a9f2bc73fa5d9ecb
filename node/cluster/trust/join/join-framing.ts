// Framing for join requests and responses: a four-byte big-endian length followed by the payload.
import { Fault } from '../../../../runtime/fault.ts'
import { ReceiveBuffer } from '../../peers/receive-buffer.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { PeerStream } from '../../../../runtime/contracts/transport.ts'
import type { FaultCode } from '../../../../runtime/fault.ts'

export const joinFrameBytesMax = 65_536
/** How long a node waits for the response to its request for a certificate. */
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
  return new Promise((resolve, reject) => {
    const buffer = new ReceiveBuffer()
    const fail = (code: FaultCode, how: string): void => {
      late.cancel()
      const fault = new Fault(code, `Cannot ask the node at ${stream.address}: ${how}`, {
        hint: "Retry, and check that node's log.",
        outcome: 'unknown',
      })
      // Reject first: aborting may call `closed` synchronously and mask the cause.
      reject(fault)
      stream.abort(fault)
    }
    const late = clock.alarm(clock.now() + joinResponseMsMax, () =>
      fail('peer-unreachable', `no answer within ${joinResponseMsMax} ms`),
    )
    stream.listen({
      data: (chunk) => {
        const answer = decodeJoinFrame(buffer.add(chunk), responseBytesMax)
        if (answer === 'malformed') fail('peer-refused', 'the response is malformed')
        else if (answer !== undefined) {
          late.cancel()
          resolve(answer)
          stream.close()
        }
      },
      drained: () => undefined,
      closed: () => fail('peer-unreachable', 'it closed the connection'),
    })
    stream.write(encodeJoinFrame(request))
  })
}
