// Decodes the frames of a link's wires into ordered records, and cuts a wire that delivers a malformed frame.
import { BodyReader } from '../codec/body-reader.ts'
import { Far } from '../../runtime/far.ts'
import { Fault } from '../../runtime/fault.ts'
import { LaneReader } from './lane-reader.ts'
import { Parcels } from './parcels.ts'
import * as record from './record.ts'
import type { Frame, Lane, Wire } from '../../runtime/wire.ts'
import type { Beside } from './record.ts'
import type { Arrival } from './lane-reader.ts'

export interface LinkReaderParts {
  refAt(path: string): unknown
  arrived(arrival: Arrival<Far>): void
}

export class LinkReader {
  readonly #lanes: Readonly<Record<Lane | 'bulk', LaneReader<Far>>>
  readonly #parcels: Parcels<Far>

  constructor(parts: LinkReaderParts) {
    this.#parcels = new Parcels((arrival) => parts.arrived(arrival))
    const missing = ({ parcel }: Beside): void => {
      if (parcel !== undefined) this.#parcels.missing(parcel)
    }
    const reader = (arrived: (arrival: Arrival<Far>) => void): LaneReader<Far> =>
      new LaneReader<Far>({
        body: new BodyReader({ refAt: (path) => parts.refAt(path) }),
        partyAt: (path) => new Far(path),
        arrived,
        missing,
      })
    this.#lanes = {
      messages: reader((arrival) => this.#parcels.take(arrival)),
      signals: reader((arrival) => parts.arrived(arrival)),
      bulk: reader((arrival) => {
        // A call has no target actor, so it needs no ordering against messages.
        if (arrival.kind === record.call) parts.arrived(arrival)
        else this.#parcels.came(arrival)
      }),
    }
  }

  /** @param wire cut if the frame is malformed, because later frames depend on its dictionary and shapes */
  take(lane: Lane | 'bulk', frame: Frame, wire: Wire): void {
    const { body, attachments } = frame
    this.#parcels.frameBytes = attachments.reduce((sum, one) => sum + one.byteLength, body.byteLength)
    try {
      this.#lanes[lane].take(frame)
    } catch (error) {
      if (!Fault.is(error)) throw error
      wire.cut()
      return
    }
    if (this.#parcels.isCrowded) wire.cut()
  }
}
