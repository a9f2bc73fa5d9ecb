// What the live gateway may do with an admitted operation and its socket. An idle member keeps one, so it has no closures.
import { Fault } from '../../../../../runtime/faults/fault.ts'
import type { ServerFrame } from '../../../../client/protocol.ts'
import type { Caller } from '../../../../commands/framework/access.ts'
import type { Watch } from '../../../../features/live-views/live-hub.ts'
import type { Subject } from '../../live/delivery-guard.ts'
import type { LiveChannel, Part } from '../../live/live-channel.ts'
import type { SocketSeats } from '../../live/seat-guard.ts'
import type { Recheck } from '../../login/authenticator.ts'
import type { Seat } from '../../rooms/seat.ts'
import type { Operation, Session } from './operation.ts'

export interface ChannelOperation extends Operation {
  admitted(): void
  atEnd(part: Part): void
  confirmed(): Promise<void>
  guardDeliveries(caller: Caller, subject: Subject): void
  markable(catchUp: Watch['catchUp']): void
  offer(text: string, drained: () => void): boolean
  onUpdate(listener: (value: unknown) => void): void
  sendStream(caller: Caller, records: AsyncIterable<unknown>): Promise<void>
}

export class WatchChannel implements LiveChannel, SocketSeats {
  readonly id: number
  readonly caller: Caller
  readonly controller: LiveChannel['controller']
  readonly socket: LiveChannel['socket']
  readonly otherReleases: LiveChannel['otherReleases']
  readonly isCompact: LiveChannel['isCompact']
  readonly seats: SocketSeats = this
  readonly #operation: ChannelOperation
  readonly #session: Session

  constructor(operation: ChannelOperation, session: Session, caller: Caller) {
    const { id, controller, frame } = operation
    this.id = id
    this.caller = caller
    this.controller = controller
    this.socket = session.output.socket
    this.otherReleases = session.context.otherReleases
    this.isCompact = frame['acks'] === true && (frame['leaves'] === true ? 'leaves' : true)
    this.#operation = operation
    this.#session = session
  }

  holds(path: string, caller: Caller): boolean {
    return this.#operation.socketSeats.holds(path, caller)
  }

  joined(path: string): Promise<unknown> {
    return this.#operation.socketSeats.joined(path)
  }

  hasMoved(): boolean {
    return this.#session.hasMoved
  }

  seated(seat: Seat): void {
    this.#session.seats.set(this.id, seat)
  }

  admitted(): void {
    this.#operation.admitted()
  }

  confirmLogin(): Promise<void> | undefined {
    return this.#session.login.confirm(this.#operation, this.caller)
  }

  isIdle(path: string): boolean {
    return this.#session.intake.isIdle(path)
  }

  inOrder(path: string, accept: () => Promise<void>): Promise<void> {
    return this.#session.intake.inOrder(path, accept)
  }

  endAll(path: string, fault: Fault): void {
    for (const other of this.#session.operations.values())
      if (other.subject === path) other.closedByRoom(fault)
  }

  send(frame: ServerFrame): void {
    const { context, output } = this.#session
    if (frame.type !== 'stale') return output.send(frame)
    output.send({ ...frame, error: context.report(Fault.from(frame.error), this.caller).toJSON() })
  }

  offer(members: string, drained: () => void): boolean {
    const text = members.startsWith('[') ? `[${this.id},${members}]` : `{"id":${this.id},${members}}`
    return this.#operation.offer(text, drained)
  }

  stream(records: AsyncIterable<unknown>): Promise<void> {
    return this.#operation.sendStream(this.caller, records)
  }

  leaveIfCutOff(): void {
    if (this.#session.context.node.cluster?.mayAct === false)
      this.socket.close(1013, 'the node has no contact with its cluster')
  }

  recheck(check: Recheck): void {
    this.#operation.recheck = check
  }

  follow(subject: Subject): void {
    this.#operation.guardDeliveries(this.caller, subject)
  }

  confirmed(): Promise<void> {
    return this.#operation.confirmed()
  }

  markable(catchUp: Watch['catchUp']): void {
    this.#operation.markable(catchUp)
  }

  onUpdate(listener: (value: unknown) => void): void {
    this.#operation.onUpdate(listener)
  }

  atEnd(part: Part): void {
    this.#operation.atEnd(part)
  }
}
