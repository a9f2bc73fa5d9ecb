// One end of a connection through relays. End-to-end flow control bounds what a relay has to buffer.
import { BlockReader, encodeBlock, payloadsOf } from './blocks.ts'
import { LayeredStream } from './layered-stream.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { PeerStream } from '../../../runtime/contracts/transport.ts'
import type { Block } from './blocks.ts'
import type { StreamInfo } from './layered-stream.ts'

/** Bytes in flight in each direction of a relayed connection. */
export const tunnelWindowBytesMax = 1_048_576
/** A relay closes a connection that has been idle in either direction for this long. */
export const tunnelIdleMsMax = 30_000

const kinds = { data: 1, credit: 2 } as const

export class TunnelStream extends LayeredStream {
  readonly #reader = new BlockReader()
  #waiting: Uint8Array[] = []
  #waitingBytes = 0
  #creditBytes = tunnelWindowBytesMax
  /** Bytes received for which the peer has no new credit yet. */
  #receivedBytes = 0
  #isClosing = false
  #keepAlive: Alarm | undefined = undefined

  constructor(below: PeerStream, clock: Clock, info: Partial<StreamInfo>) {
    super(below, clock, info)
    this.#scheduleKeepAlive()
  }

  override get queuedBytes(): number {
    return this.#waitingBytes + this.below.queuedBytes
  }

  override write(bytes: Uint8Array): void {
    if (this.isOver || this.#isClosing) return
    this.needsDrain = true
    for (const payload of payloadsOf(bytes)) {
      const block = encodeBlock(kinds.data, payload)
      this.#waiting.push(block)
      this.#waitingBytes += block.byteLength
    }
    this.#send()
  }

  override close(): void {
    this.#isClosing = true
    // Without keep-alives, the relay ends a stream whose remaining data gets no credit.
    this.#keepAlive?.cancel()
    this.#send()
  }

  protected override receive(bytes: Uint8Array): void {
    if (!this.#reader.readAll(bytes, (block) => this.#handle(block)))
      this.abort(new Error('a tunnel block is malformed'))
  }

  protected override finish(fault: Error | undefined): void {
    super.finish(fault)
    this.#keepAlive?.cancel()
    this.#waiting = []
    this.#waitingBytes = 0
  }

  #handle({ kind, payload }: Block): boolean {
    if (kind === kinds.data) {
      this.#receivedBytes += 4 + payload.byteLength
      this.deliver(payload)
      if (this.#receivedBytes >= tunnelWindowBytesMax / 4) this.#grantCredit()
      return true
    }
    if (kind !== kinds.credit || payload.byteLength !== 4) return false
    this.#creditBytes += new DataView(payload.buffer).getUint32(0, true)
    this.#send()
    return this.#creditBytes <= tunnelWindowBytesMax
  }

  #send(): void {
    for (let [block] = this.#waiting; block !== undefined; [block] = this.#waiting) {
      if (block.byteLength > this.#creditBytes) return
      this.#waiting.shift()
      this.#waitingBytes -= block.byteLength
      this.#creditBytes -= block.byteLength
      this.below.write(block)
    }
    if (this.#isClosing) this.below.close()
  }

  #grantCredit(): void {
    const payload = Buffer.alloc(4)
    payload.writeUInt32LE(this.#receivedBytes)
    this.#receivedBytes = 0
    this.below.write(encodeBlock(kinds.credit, payload))
  }

  #scheduleKeepAlive(): void {
    this.#keepAlive = this.clock.alarm(this.clock.now() + tunnelIdleMsMax / 3, () => {
      this.#grantCredit()
      this.#scheduleKeepAlive()
    })
  }
}
