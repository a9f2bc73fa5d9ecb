// One request and its response on a dedicated stream, as in a peer handshake or a join.
import { Fault } from '../../../runtime/faults/fault.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { PeerStream } from '../../../runtime/contracts/transport.ts'

export interface Exchange<R extends object> {
  readonly request: Uint8Array
  readonly timeoutMs: number
  /**
   * Reads the bytes so far, and returns undefined while they are incomplete. A text is the reason to refuse the peer and
   * abort the stream. A fault is thrown after an orderly close.
   */
  decode(bytes: Uint8Array): R | string | Fault | undefined
  /** @param hasAnswered false if the peer was silent or closed the connection */
  faultOf(reason: string, hasAnswered: boolean): Fault
}

/**
 * Sends the request, waits for the response and closes the stream.
 * @throws {Fault} that of `faultOf` or `decode`
 */
export function exchange<R extends object>(
  stream: PeerStream,
  clock: Clock,
  { request, timeoutMs, decode, faultOf }: Exchange<R>,
): Promise<R> {
  const { promise, resolve, reject } = Promise.withResolvers<R>()
  const buffer = new ReceiveBuffer()
  const fail = (reason: string, hasAnswered: boolean): void => {
    late.cancel()
    const fault = faultOf(reason, hasAnswered)
    // Reject first: aborting may call `closed` synchronously and mask the cause.
    reject(fault)
    stream.abort(fault)
  }
  const late = clock.alarm(clock.now() + timeoutMs, () => fail(`no answer within ${timeoutMs} ms`, false))
  stream.listen({
    data: (chunk) => {
      const response = decode(buffer.add(chunk))
      if (response === undefined) return
      if (typeof response === 'string') return fail(response, true)
      late.cancel()
      if (Fault.is(response)) reject(response)
      else resolve(response)
      stream.close()
    },
    drained: () => undefined,
    closed: () => fail('it closed the connection', false),
  })
  stream.write(request)
  return promise
}

const initialBytes = 512

/** Accumulates stream chunks in a buffer that doubles in size, so that byte-by-byte input still takes linear time. */
export class ReceiveBuffer {
  #memory = new Uint8Array(initialBytes)
  #used = 0

  /** @returns a view of all bytes so far, valid until the next call */
  add(chunk: Uint8Array): Uint8Array {
    const needed = this.#used + chunk.byteLength
    if (needed > this.#memory.byteLength) {
      const larger = new Uint8Array(Math.max(needed, this.#memory.byteLength * 2))
      larger.set(this.#memory.subarray(0, this.#used))
      this.#memory = larger
    }
    this.#memory.set(chunk, this.#used)
    this.#used = needed
    return this.#memory.subarray(0, needed)
  }
}
