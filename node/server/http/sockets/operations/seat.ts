// Serves the frame `presence`: a watch of a room's members, which also gives its client a seat there.
import { receiverOf } from '../../client-message.ts'
import { WatchOperation } from './watch.ts'
import type { Fault } from '../../../../../runtime/faults/fault.ts'
import type { Caller } from '../../../../commands/framework/access.ts'
import type { JsonObject } from '../../json.ts'
import type { LiveChannel } from '../../live/live-gateway.ts'

export class SeatOperation extends WatchOperation {
  #phase: 'joining' | 'admitted' = 'joining'
  readonly #answered = Promise.withResolvers<void>()

  /** The room decides separately on a presence that it has not admitted yet. */
  override closedByRoom(fault: Fault): void {
    if (this.#phase === 'admitted') super.closedByRoom(fault)
  }

  override joined(path: string): Promise<void> | undefined {
    const { type, key } = Object(this.frame['input']) as JsonObject
    return receiverOf({ path: type, key }) === path ? this.#answered.promise : undefined
  }

  override end(): void {
    this.#answered.resolve()
    this.session.seats.delete(this.id)
  }

  protected override channel(caller: Caller): LiveChannel {
    return {
      ...super.channel(caller),
      admitted: () => {
        this.#phase = 'admitted'
        this.#answered.resolve()
      },
      markable: () => undefined,
    }
  }
}
