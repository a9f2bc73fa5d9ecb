// Serves the frame `presence`: a watch of a room's members, which also gives its client a seat there.
import { WatchOperation } from './watch.ts'
import type { Fault } from '../../../../../runtime/fault.ts'
import type { Caller } from '../../../../commands/framework/access.ts'
import type { LiveChannel } from '../../live/live-gateway.ts'

export class SeatOperation extends WatchOperation {
  #phase: 'joining' | 'admitted' = 'joining'

  /** The room decides separately on a presence that it has not admitted yet. */
  override closedByRoom(fault: Fault): void {
    if (this.#phase === 'admitted') super.closedByRoom(fault)
  }

  override end(): void {
    this.session.seats.delete(this.id)
  }

  protected override channel(caller: Caller): LiveChannel {
    return {
      ...super.channel(caller),
      admitted: () => void (this.#phase = 'admitted'),
      markable: () => undefined,
    }
  }
}
