// Serves the frame `presence`: a watch of a room's members, which also gives its client a seat there.
import { receiverOf } from '../../client-message.ts'
import { WatchOperation } from './watch.ts'
import type { Fault } from '../../../../../runtime/faults/fault.ts'
import type { JsonObject } from '../../json.ts'

export class SeatOperation extends WatchOperation {
  #phase: 'joining' | 'admitted' | 'ended' = 'joining'
  #answered: PromiseWithResolvers<void> | undefined

  /** The room decides separately on a presence that it has not admitted yet. */
  override closedByRoom(fault: Fault): void {
    if (this.#phase === 'admitted') super.closedByRoom(fault)
  }

  override joined(path: string): Promise<void> | undefined {
    const { type, key } = Object(this.frame['input']) as JsonObject
    return receiverOf({ path: type, key }) === path && this.#phase === 'joining'
      ? (this.#answered ??= Promise.withResolvers()).promise
      : undefined
  }

  override end(): void {
    super.end()
    this.#phase = 'ended'
    this.#answered?.resolve()
    this.session.seats.delete(this.id)
  }

  override admitted(): void {
    this.#phase = 'admitted'
    this.#answered?.resolve()
    this.#answered = undefined
  }

  override markable(): void {}
}
