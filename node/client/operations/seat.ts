// A presence. Once a room has admitted it, it moves without a gap, and reports any other interruption.
import { Fault } from '../../../runtime/faults/fault.ts'
import { pathOf } from '../message-path.ts'
import { SeatMove } from './seat-move.ts'
import { isPassing, Watch } from './watch.ts'
import type { Carrier, Receiver, SocketLoss } from './open-operation.ts'
import type { PreviousSocket } from '../previous-socket.ts'
import type { ClientFrame, Operation, SendFrame, ServerFrame } from '../protocol.ts'

export class Seat extends Watch {
  readonly #room: { readonly path: string; readonly key: string }
  /** A room has admitted it through the current socket. */
  #isSeated = false

  constructor(
    connection: Carrier,
    operation: () => Operation,
    receiver: Receiver,
    { type, key }: { readonly type: string; readonly key: string },
  ) {
    super(connection, operation, receiver)
    this.#room = { path: type, key }
  }

  get #move(): SeatMove | undefined {
    return this.connection.seatMoves.get(this.id)
  }

  override resume(): void {
    if (this.#move === undefined) super.resume()
  }

  override sendFollowing(frame: ClientFrame | SendFrame): void {
    if ('type' in frame || this.#move === undefined) super.sendFollowing(frame)
    else this.#move.defer({ send: () => this.sendFollowing(frame), isSeatMessage: true })
  }

  override move(previous: PreviousSocket): void {
    if (!this.#isSeated) return super.move(previous)
    const { seatMoves } = this.connection
    const move = new SeatMove(pathOf(this.#room), {
      join: () => this.resend(),
      deliver: (frame) => this.#accept(frame),
      ended: () => seatMoves.delete(this.id),
    })
    this.#isSeated = this.isSent = false
    previous.add(this.id, undefined)
    seatMoves.set(this.id, move)
  }

  /** The client has moved. A presence that no room had admitted starts again. */
  moved(cause: Fault): void {
    if (this.#move === undefined) this.interrupt(cause)
  }

  override fromPrevious(frame: ServerFrame): void {
    if (frame.type === 'error') this.previousLost(Fault.from(frame.error))
    else this.#move?.fromPrevious(frame)
  }

  /** A fault that would end the seat on the current socket, such as the room's `close`, also ends it here. */
  override previousLost(fault: Fault): void {
    if (this.#move === undefined) return
    if (isPassing(fault) || fault.code === 'auth-required')
      return this.#move.previousEnded(() => this.interrupt(fault))
    this.connection.cancel(this.id)
    this.receiver.fail(fault)
  }

  override lost(loss: SocketLoss): void {
    this.#isSeated = false
    super.lost(loss)
  }

  protected override deliver(frame: ServerFrame): void {
    if (this.#move === undefined) this.#accept(frame)
    else this.#move.fromCurrent(frame)
  }

  protected override refused(fault: Fault): Promise<void> {
    const wasHeard = this.#isSeated || this.#move !== undefined
    this.#move?.abandon()
    this.#isSeated = false
    // It misses the room's messages until it has a new token.
    if (wasHeard && fault.code === 'auth-required') this.interrupt(fault)
    return super.refused(fault)
  }

  #accept(frame: ServerFrame): void {
    if (frame.type === 'subscribed') this.#isSeated = frame.isConnection === true
    super.deliver(frame)
  }
}
