// A subscription to a topic. During a move, both sockets carry it.
import type { Fault } from '../../../runtime/faults/fault.ts'
import { TopicOverlap } from './topic-overlap.ts'
import { Watch } from './watch.ts'
import type { PreviousSocket } from '../previous-socket.ts'
import type { ServerFrame } from '../protocol.ts'

/**
 * How long both sockets carry a moving subscription after the new node has confirmed it. Publishers learn of it by
 * gossip, and what they have sent before may still wait for a commit.
 */
const overlapMs = 2_000

export class Subscription extends Watch {
  #overlap: TopicOverlap | undefined

  override takeFrame(): string {
    // A topic's messages are the same for all callers.
    this.author = undefined
    return super.takeFrame()
  }

  override receive(frame: ServerFrame): void {
    if (frame.type === 'data' && this.#overlap?.fromCurrent(frame) === false) return
    if (frame.type === 'subscribed' && this.#overlap !== undefined)
      for (const previous of this.connection.previous)
        this.connection.schedule(() => previous.cancel(this.id), overlapMs)
    super.receive(frame)
  }

  /** Closing the client is its ordinary end. */
  override fail(fault: Fault): void {
    if (fault.code === 'client-closed') this.connection.remove(this.id)
    else super.fail(fault)
  }

  override move(previous: PreviousSocket): void {
    previous.add(this.id, undefined)
    if (this.#overlap?.isOver !== false) this.#overlap = new TopicOverlap()
  }

  override fromPrevious(frame: ServerFrame): void {
    if (frame.type === 'error') this.previousLost()
    else if (frame.type === 'data' && this.#overlap?.fromPrevious(frame) !== false)
      this.receiver.receive(frame)
  }

  override previousLost(): void {
    const overlap = this.#overlap
    if (overlap === undefined || this.connection.previous.some((one) => one.has(this.id))) return
    for (const frame of overlap.previousEnded()) this.receiver.receive(frame)
  }
}
