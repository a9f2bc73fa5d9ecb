// What all operations of a client share: their frame, their caller, and another attempt with a newer token.
import { Fault } from '../../../runtime/faults/fault.ts'
import { Author } from './author.ts'
import type { SeatMove } from './seat-move.ts'
import type { CookieLogin } from '../cookie-login.ts'
import type { Credentials } from '../credentials.ts'
import type { Platform } from '../platform.ts'
import type { Alarm } from '../../../runtime/contracts/clock.ts'
import type { PreviousSocket } from '../previous-socket.ts'
import type { ClientFrame, SendFrame, ServerFrame } from '../protocol.ts'
import type { UnusedCookies } from './author.ts'

export interface Receiver {
  /** Given if several operations are attempts at one thing. */
  readonly author?: Author | undefined
  receive(frame: ServerFrame): void
  fail(fault: Fault): void
  /** A resumable operation will be sent again. */
  interrupted?(fault: Fault): void
}

/** What an operation uses of its `Connection`. */
export interface Carrier {
  readonly status: 'connecting' | 'open' | 'closed'
  readonly platform: Platform
  readonly credentials: Credentials
  readonly cookieLogin: CookieLogin | undefined
  readonly caller: string | undefined
  readonly unusedCookies: UnusedCookies | undefined
  readonly sentToken: string | undefined
  readonly socket: object | undefined
  readonly previous: readonly PreviousSocket[]
  readonly seatMoves: Map<number, SeatMove>
  nextId(): number
  find(id: number): OpenOperation | undefined
  remove(id: number): boolean
  cancel(id: number): void
  transmit(operation: OpenOperation): void
  write(frame: ClientFrame | SendFrame): void
  identified(id: number, caller: string | undefined): void
  schedule(run: () => void, delayMs: number): Alarm
  ifUnreachable(fail: (fault: Fault) => void): Alarm
}

export interface SocketLoss {
  /** For an operation that may have taken effect. */
  readonly fault: Fault
  /** Why there is no connection now. */
  readonly cause: Fault
  readonly wasOpen: boolean
  /** The client has replaced the socket itself, for a new login. */
  readonly isReplaced: boolean
  /** If the node has said so, the only operations that it has started. */
  readonly started: readonly number[] | undefined
}

export abstract class OpenOperation {
  readonly id: number
  /** For whom it was started. Undefined if it may run as anybody. */
  protected author: Author | undefined
  /** The server has it. */
  isSent = false
  timer: Alarm | undefined
  protected readonly connection: Carrier
  protected readonly receiver: Receiver
  /** Whether it may be sent again with a newer token. */
  protected mayReauthenticate = true
  /** What it was last sent with. */
  #token: string | undefined

  constructor(connection: Carrier, receiver: Receiver) {
    this.id = connection.nextId()
    this.connection = connection
    this.receiver = receiver
    this.author =
      receiver.author ?? new Author({ caller: connection.caller, token: connection.credentials.fixedToken })
  }

  /** The client moves to another socket, after it has sent this operation. */
  abstract move(previous: PreviousSocket): void
  abstract fromPrevious(frame: ServerFrame): void
  abstract previousLost(fault: Fault, mayHaveStarted: boolean): void
  abstract lost(loss: SocketLoss): void
  /** Its JSON, for the next attempt. */
  protected abstract text(): string

  protected get isOpen(): boolean {
    return this.connection.find(this.id) !== undefined
  }

  /** Sends it if the client is connected. */
  send(): void {
    if (this.connection.status === 'open') this.connection.transmit(this)
  }

  /** A new socket is ready. */
  resume(): void {
    this.connection.transmit(this)
  }

  /** Sends an acknowledgement, an update or a seat's message. */
  sendFollowing(frame: ClientFrame | SendFrame): void {
    this.connection.write(frame)
  }

  /** Marks it as sent. */
  takeFrame(): string {
    this.isSent = true
    this.#token = this.connection.sentToken
    const claim = this.author?.claim(this.#token) ?? { as: null }
    return `${this.text().slice(0, -1)},"id":${this.id},${JSON.stringify(claim).slice(1)}`
  }

  receive(frame: ServerFrame): void {
    if (frame.type === 'caller') {
      this.author?.identified({ caller: frame.caller ?? undefined, token: this.#token })
      this.connection.identified(this.id, frame.caller ?? undefined)
    } else if (frame.type === 'error') {
      this.isSent = false
      if (frame.error.code === 'auth-required') this.author?.forgetToken(this.#token)
      void this.refused(Fault.from(frame.error))
    } else this.deliver(frame)
  }

  fail(fault: Fault): void {
    if (this.connection.remove(this.id)) this.receiver.fail(fault)
  }

  /** Sends it after a wait, unless it has ended or has been sent meanwhile. */
  resend(): void {
    if (this.isOpen && this.connection.status === 'open' && !this.isSent) this.connection.transmit(this)
  }

  protected deliver(frame: ServerFrame): void {
    if (!this.isOpen) return
    if (frame.type === 'result') this.connection.remove(this.id)
    this.receiver.receive(frame)
  }

  /** Sends it again with a newer token, or fails it. */
  protected async refused(fault: Fault): Promise<void> {
    const { credentials } = this.connection
    if (fault.code !== 'auth-required' || !this.mayReauthenticate) return this.fail(fault)
    try {
      if (this.#token === credentials.token) await credentials.refresh(true)
    } catch (error) {
      return this.lacksToken(Fault.wrap(error, 'token-unavailable', 'Cannot get a token'))
    }
    if (this.#token === credentials.token) return this.fail(fault)
    this.mayReauthenticate = false
    this.resend()
  }

  protected lacksToken(fault: Fault): void {
    this.fail(fault)
  }
}
