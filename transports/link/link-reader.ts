// Decodes the frames of a link's wires into ordered records, and cuts a wire that delivers a malformed frame.
import { BodyReader } from '../codec/body-reader.ts'
import { RemoteAddress } from '../../runtime/contracts/remote-address.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { LaneReader } from './lane-reader.ts'
import { LargeMessageSequencer } from './large-messages.ts'
import * as record from './record.ts'
import type { Frame, Lane, Wire } from '../../runtime/contracts/wire.ts'
import type { HeaderExtension } from './record.ts'
import type { InboundRecord, RelayHint } from './lane-reader.ts'

export interface LinkReaderDeps {
  refAt(path: string): unknown
  readonly isRelayed: RelayHint<RemoteAddress> | undefined
  arrived(arrival: InboundRecord<RemoteAddress>): void
}

export class LinkReader {
  readonly #lanes: Readonly<Record<Lane | 'bulk', LaneReader<RemoteAddress>>>
  readonly #largeMessages: LargeMessageSequencer<RemoteAddress>

  constructor(deps: LinkReaderDeps) {
    this.#largeMessages = new LargeMessageSequencer((arrival) => deps.arrived(arrival))
    const missing = ({ parcel }: HeaderExtension): void => {
      if (parcel !== undefined) this.#largeMessages.missing(parcel)
    }
    const reader = (arrived: (arrival: InboundRecord<RemoteAddress>) => void): LaneReader<RemoteAddress> =>
      new LaneReader<RemoteAddress>({
        body: new BodyReader({ refAt: (path) => deps.refAt(path) }),
        partyAt: (path) => new RemoteAddress(path),
        arrived,
        isRelayed: deps.isRelayed,
        missing,
      })
    this.#lanes = {
      messages: reader((arrival) => this.#largeMessages.take(arrival)),
      signals: reader((arrival) => deps.arrived(arrival)),
      bulk: reader((arrival) => {
        // A call has no target actor, so it needs no ordering against messages.
        if (arrival.kind === record.call) deps.arrived(arrival)
        else this.#largeMessages.takeLarge(arrival)
      }),
    }
  }

  /** @param wire cut if the frame is malformed, because later frames depend on its dictionary and shapes */
  take(lane: Lane | 'bulk', frame: Frame, wire: Wire): void {
    const { body, attachments } = frame
    this.#largeMessages.frameBytes = attachments.reduce((sum, one) => sum + one.byteLength, body.byteLength)
    try {
      this.#lanes[lane].take(frame)
    } catch (error) {
      if (!Fault.is(error)) throw error
      wire.cut()
      return
    }
    if (this.#largeMessages.isOverLimit) wire.cut()
  }
}
