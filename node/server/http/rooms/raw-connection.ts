// Connects a WebSocket of another protocol to an entity, which gets its frames as the message `frame`.
//
// Such a protocol relies on an unbroken stream. So each frame is an ask, and the socket closes if one fails.
import { mailboxMessagesDefault } from '../../../../runtime/definitions/definition.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { isOutage } from '../../../../runtime/protocol/outage.ts'
import { randomId } from '../../../../runtime/messaging/outgoing-call.ts'
import { clockOf } from '../../../features/live-views/live-node.ts'
import { statusOf } from '../fault-status.ts'
import { ConnectionLimits } from './connection-limits.ts'
import { identityOf } from './identity.ts'
import type { Caller } from '../../../commands/framework/access.ts'
import type { WebSocket } from 'ws'
import type { Delivery } from '../../../features/rooms/delivery.ts'
import type { ActorDefinition } from '../../../../runtime/definitions/definition.ts'
import type { Peer, RoomLink } from '../../../features/rooms/room-link.ts'
import type { HttpContext } from '../http-context.ts'

/** Frames of one socket that may be in the mailbox. With all connections of an entity, they fit the default mailbox. */
const framesAhead = 16
const mailboxRetryMs = 50
/** The WebSocket protocol allows no longer reason. */
const reasonBytes = 123
/** A normal closure, a page that is left, and a closure without a code. */
const leavingCodes: ReadonlySet<number> = new Set([1000, 1001, 1005])

export interface SocketTarget {
  readonly definition: ActorDefinition
  readonly link: RoomLink
  readonly caller: Caller
  readonly hasOwnLogin: boolean
  readonly params: Readonly<Record<string, string>>
  /** Rejects if the caller's login has ended. */
  confirmLogin(this: void): Promise<void> | undefined
}

export class RawConnection implements Peer {
  readonly #socket: WebSocket
  readonly #context: HttpContext
  readonly #link: RoomLink
  readonly #limits: ConnectionLimits
  readonly #number: number
  /** A smaller mailbox gets one frame at a time, so that a refused frame can be repeated without being overtaken. */
  readonly #window: number
  /** Frames that were read before the pause took effect. */
  readonly #waiting: (string | Uint8Array)[] = []
  /** Frames that wait for a check of the login. A check is running whenever there are any. */
  readonly #unchecked: (string | Uint8Array)[] = []
  readonly #confirmLogin: () => Promise<void> | undefined
  #phase: 'joining' | 'open' | 'ended' = 'joining'
  #unanswered = 0
  /** Set when the client has gone. Its last frames are still delivered. */
  #departure: 'left' | 'lost' | undefined

  constructor(
    socket: WebSocket,
    context: HttpContext,
    { definition, link, caller, hasOwnLogin, params, confirmLogin }: SocketTarget,
  ) {
    const { random } = context.node.runtime.host
    this.#socket = socket
    this.#context = context
    this.#link = link
    this.#confirmLogin = confirmLogin
    this.#limits = new ConnectionLimits(definition.spec.connections ?? {}, clockOf(context.node))
    this.#window = definition.messagesMax < mailboxMessagesDefault ? 1 : framesAhead
    this.#number = link.join(
      {
        id: randomId(random),
        ...identityOf(context.node, caller),
        hasOwnLogin,
        data: { params, protocol: socket.protocol },
        isRaw: true,
      },
      this,
    )
  }

  listen(): void {
    const unwatch = this.#limits.watchSilence(this.#socket)
    this.#socket.pause()
    this.#socket.on('message', (data: Buffer, isBinary) => this.#receive(data, isBinary))
    this.#socket.on('close', (code) => {
      unwatch?.()
      this.#departure = leavingCodes.has(code) && !this.#context.listener.stopping.aborted ? 'left' : 'lost'
      this.#forward()
    })
  }

  opened(): void {
    this.#phase = 'open'
    this.#forward()
  }

  deliver(delivery: Delivery): void {
    const fault = this.#limits.slowReaderFault(this.#socket)
    if (fault === undefined) delivery.sendTo(this.#socket)
    else this.closed(1013, `${fault.code}: ${fault.message}`)
  }

  closed(code: number, reason: string): void {
    if (this.#phase === 'ended') return
    this.#phase = 'ended'
    this.#waiting.length = 0
    void this.#link.leave(this.#number, this.#departure ?? 'lost')
    const { read } = new TextEncoder().encodeInto(reason, new Uint8Array(reasonBytes))
    // The closing handshake needs the client's answer.
    this.#socket.resume()
    this.#socket.close(code, reason.slice(0, read))
  }

  failed(error: unknown): void {
    if (this.#phase === 'ended') return
    const fault = this.#context.report(error)
    const code = closeCodeOf(fault)
    this.closed(code, code === 1011 || code === 1012 ? fault.code : `${fault.code}: ${fault.message}`)
  }

  #receive(data: Buffer, isBinary: boolean): void {
    if (this.#phase === 'ended') return
    try {
      this.#limits.countFrame(data.length)
      this.#unchecked.push(isBinary ? new Uint8Array(data) : data.toString())
      if (this.#unchecked.length === 1) void this.#checkLogin()
      else this.#forward()
    } catch (error) {
      this.failed(error)
    }
  }

  /** One check covers all frames that arrived before it began. */
  async #checkLogin(): Promise<void> {
    try {
      while (this.#unchecked.length > 0 && this.#phase !== 'ended') {
        const count = this.#unchecked.length
        await this.#confirmLogin()
        for (const frame of this.#unchecked.splice(0, count)) this.#waiting.push(frame)
        this.#forward()
      }
    } catch (error) {
      this.failed(error)
    }
  }

  #forward(): void {
    if (this.#phase !== 'open') return
    for (const frame of this.#waiting.splice(0, this.#window - this.#unanswered)) void this.#send(frame)
    if (this.#departure !== undefined && this.#unanswered + this.#unchecked.length === 0)
      this.closed(1000, '')
    else if (this.#waiting.length > 0 || this.#unchecked.length > framesAhead) this.#socket.pause()
    else if (this.#socket.isPaused) this.#socket.resume()
  }

  async #send(frame: string | Uint8Array): Promise<void> {
    this.#unanswered++
    try {
      await this.#link.ask(this.#number, 'frame', frame)
    } catch (error) {
      if (this.#window > 1 || !Fault.is(error) || error.code !== 'mailbox-full') return this.failed(error)
      await clockOf(this.#context.node).sleep(mailboxRetryMs)
      this.#waiting.unshift(frame)
    }
    this.#unanswered--
    this.#forward()
  }
}

function closeCodeOf(fault: Fault): number {
  const { code } = fault
  if (code === 'request-too-large') return 1009
  if (statusOf(fault) === 429) return 1013
  if (code === 'handler-failed' || statusOf(fault) === 500) return 1011
  return statusOf(fault) > 500 || isOutage(fault) ? 1012 : 1008
}
