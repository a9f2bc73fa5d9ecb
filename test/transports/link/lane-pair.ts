// Fixture: a connected lane writer and reader that records what arrives.
import { BodyReader } from '../../../transports/codec/body-reader.ts'
import { BodyWriter } from '../../../transports/codec/body-writer.ts'
import { Encoder } from '../../../transports/codec/encoder.ts'
import { RemoteAddress } from '../../../runtime/contracts/remote-address.ts'
import { LaneReader } from '../../../transports/link/lane-reader.ts'
import { LaneWriter } from '../../../transports/link/lane-writer.ts'
import { ManualClock } from '../../../scenarios/testing/manual-clock.ts'
import { memoryWires } from '../../../transports/memory/memory-wire.ts'
import type { InboundRecord } from '../../../transports/link/lane-reader.ts'
import type { UnsentRecord } from '../../../transports/link/lane-writer.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { Wire } from '../../../runtime/contracts/wire.ts'
import type { MemoryWireOptions } from '../../../transports/memory/memory-direction.ts'

export class LanePair {
  readonly clock: ManualClock = new ManualClock()
  readonly writer: LaneWriter
  readonly near: Wire
  readonly far: Wire
  /** Record count of each received frame. */
  readonly frames: number[] = []
  readonly arrived: InboundRecord<RemoteAddress>[] = []
  readonly spoilt: { readonly unsent: UnsentRecord; readonly fault: Fault }[] = []
  readonly #encoder = new Encoder()

  constructor(options: MemoryWireOptions = {}) {
    const { clock } = this
    const [near, far] = memoryWires(clock, options)
    this.near = near
    this.far = far
    this.writer = new LaneWriter({
      lane: 'messages',
      wire: near,
      clock,
      body: new BodyWriter(),
      encodeFailed: (unsent, fault) => void this.spoilt.push({ unsent, fault }),
    })
    near.listen({ frame: () => undefined, room: () => this.writer.room(), closed: () => undefined })
  }

  /** Starts reading. Frames stay in flight until then. */
  read(): void {
    const reader = new LaneReader<RemoteAddress>({
      body: new BodyReader({ refAt: (path) => path }),
      partyAt: (path) => new RemoteAddress(path),
      arrived: (arrival) => void this.arrived.push({ ...arrival }),
    })
    this.far.listen({
      frame: (_lane, frame) => {
        this.frames.push(frame.count)
        reader.take(frame)
      },
      room: () => undefined,
      closed: () => undefined,
    })
  }

  tell(to: string | RemoteAddress, payload: unknown, name = 'note'): void {
    const admitted = this.#encoder.admit(payload, 'tell')
    this.writer.tell(typeof to === 'string' ? new RemoteAddress(to) : to, name, admitted, undefined)
    this.writer.addBytes(this.#encoder.admittedBytes)
  }

  get payloads(): unknown[] {
    return this.arrived.map(({ payload }) => payload)
  }
}
