// What the operations of a WebSocket have in common, and what their session offers them.
import { Cancellation } from '../cancellation.ts'
import { DeliveryGuard } from '../../live/delivery-guard.ts'
import type { Fault } from '../../../../../runtime/faults/fault.ts'
import type { Caller } from '../../../../commands/framework/access.ts'
import type { Codec } from '../../../../client/protocol.ts'
import type { HttpContext } from '../../http-context.ts'
import type { JsonObject } from '../../json.ts'
import type { Subject } from '../../live/delivery-guard.ts'
import type { SocketSeats } from '../../live/seat-guard.ts'
import type { Recheck } from '../../login/authenticator.ts'
import type { Seat } from '../../rooms/seat.ts'
import type { MessageIntake } from '../message-intake.ts'
import type { Claim, SocketLogin } from '../socket-login.ts'
import type { SocketOutput } from '../socket-output.ts'

export interface Session {
  readonly context: HttpContext
  readonly output: SocketOutput
  readonly login: SocketLogin
  readonly intake: MessageIntake
  readonly operations: ReadonlyMap<number, Operation>
  /** By the id of their presence. */
  readonly seats: Map<number, Seat>
  /** The client has moved to another socket. */
  readonly hasMoved: boolean
  hasAppTraffic: boolean
  /** @throws the reason of the service's stop, unless this client is still served */
  refuseIfStopping(): void
  /** A stream or a watch cannot be forwarded, so its client moves, and a watch starts again there by itself. */
  redirectToOtherRelease(name: string): never
}

export abstract class Operation implements Claim {
  readonly id: number
  readonly token: string | undefined
  readonly as: unknown
  readonly madeWith: unknown
  readonly controller: Cancellation = new Cancellation()
  caller: Caller | undefined = undefined
  owner: string | undefined = undefined
  recheck: Recheck | undefined = undefined
  /** A stop waits for requests and, if it has a deadline, for apps' streams. All else ends with the socket. */
  awaited: 'request' | 'stream' | undefined = undefined
  /** The entity or topic whose data it delivers. */
  subject: string | undefined = undefined
  /** Set by `run`: it ends only through its controller, and keeps no suspended function meanwhile. */
  staysOpen = false
  /** Of the values sent to the client. */
  codec: Codec | undefined = undefined
  readonly frame: JsonObject
  protected readonly session: Session

  constructor(id: number, frame: JsonObject, session: Session) {
    this.id = id
    this.token = session.login.token
    this.as = frame['as']
    this.madeWith = frame['madeWith']
    this.frame = frame
    this.session = session
  }

  /** Called on arrival, before the socket's limits are checked. @throws {Fault} the reason of the service's stop */
  begin?(): void
  /** @returns the value of the frame `result` */
  abstract run(): Promise<unknown>
  /** Called instead of `run`. */
  refused?(error: unknown): void
  /** Called last, however the operation has ended. */
  end?(): void

  /** These take the client's frames of the same names. An operation without the method ignores the frame. */
  ack?(count: number): void
  update?(value: unknown): void
  mark?(): Promise<void>

  /** Of a presence at that path. Resolves once the room has admitted it, or it has ended. */
  joined?(path: string): Promise<void> | undefined

  /** A room has closed this client's connection to the operation's subject. */
  closedByRoom(fault: Fault): void {
    this.controller.abort(fault)
  }

  get socketSeats(): SocketSeats {
    const { seats, operations } = this.session
    return {
      holds: (path, caller) => seats.values().some((seat) => seat.path === path && seat.isHeldBy(caller)),
      joined: (path) => Promise.all(Array.from(operations.values(), async (one) => await one.joined?.(path))),
    }
  }

  /** Each delivery must pass the returned guard. */
  protected follow(caller: Caller, { path, decidesAccess, mayOvertake, recheck }: Subject): DeliveryGuard {
    const { seats } = this.session
    this.recheck = recheck
    this.subject = path
    return new DeliveryGuard(this.controller, () => {
      const seat = mayOvertake && seats.size > 0 ? seats.values().find((one) => one.path === path) : undefined
      return decidesAccess(caller)
        ? Promise.all([recheck(caller, 'delivery'), seat?.caughtUp()])
        : seat?.caughtUp()
    })
  }
}
