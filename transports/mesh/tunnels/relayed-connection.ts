// A relay's part of one connection: copies encrypted bytes between the previous and the next node.
import { tunnelIdleMsMax, tunnelWindowBytesMax } from './tunnel-stream.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { PeerStream } from '../../../runtime/contracts/transport.ts'

export interface RelayEvents {
  forwarded(bytes: number): void
  /** An endpoint ignored the flow-control window. */
  overflowed(): void
}

/** Forwards both directions until either stream ends. */
export function relayBetween(one: PeerStream, other: PeerStream, clock: Clock, events: RelayEvents): void {
  forward(one, other, clock, events)
  forward(other, one, clock, events)
}

/** With `from` and `to` the same stream, it echoes. */
export function forward(from: PeerStream, to: PeerStream, clock: Clock, events: RelayEvents): void {
  const abort = (why: Error): void => {
    from.abort(why)
    to.abort(why)
  }
  let heardMs = clock.now()
  let idle: Alarm | undefined
  const checkIdle = (): void => {
    if (clock.now() >= heardMs + tunnelIdleMsMax) abort(new Error('the relayed connection is idle'))
    else idle = clock.alarm(heardMs + tunnelIdleMsMax, checkIdle)
  }
  checkIdle()
  from.listen({
    data: (bytes) => {
      heardMs = clock.now()
      to.write(new Uint8Array(bytes))
      events.forwarded(bytes.byteLength)
      if (to.queuedBytes <= 2 * tunnelWindowBytesMax) return
      events.overflowed()
      abort(new Error('the relayed connection exceeded its window'))
    },
    drained: () => undefined,
    closed: (fault) => {
      idle?.cancel()
      if (fault === undefined) to.close()
      else to.abort(fault)
    },
  })
}
