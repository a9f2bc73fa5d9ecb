// A call, a message or a stream. It could take effect twice, so it is sent again only if it has not started.
import type { Fault } from '../../../runtime/faults/fault.ts'
import { pathOf } from '../message-path.ts'
import { OpenOperation } from './open-operation.ts'
import type { Carrier, Receiver, SocketLoss } from './open-operation.ts'
import type { PreviousSocket } from '../previous-socket.ts'
import type { ClientFrame, Operation, SendFrame, ServerFrame } from '../protocol.ts'
import { Author } from './author.ts'

export class Request extends OpenOperation {
  readonly #operation: Operation
  readonly #text: string

  constructor(connection: Carrier, operation: Operation, receiver: Receiver) {
    super(connection, receiver)
    this.#operation = operation
    this.#text = JSON.stringify(operation)
    if (connection.unusedCookies !== undefined)
      this.author =
        receiver.author ?? new Author({ caller: undefined, token: undefined }, connection.unusedCookies)
    if (operation.type === 'call' && /^(login|register)$/.test(operation.name)) this.author = undefined
  }

  /** The receiver, if it is a message. */
  get actor(): string | undefined {
    const operation = this.#operation
    const isMessage = operation.type === 'ask' || operation.type === 'tell' || operation.type === 'ask-stream'
    return isMessage ? pathOf(operation.input) : undefined
  }

  /** The socket on which it finishes, if the client has moved on. */
  get #previous(): PreviousSocket | undefined {
    return this.connection.previous.find((one) => one.has(this.id))
  }

  override send(): void {
    if (this.connection.status === 'open') super.send()
    else this.#awaitConnection()
  }

  override resume(): void {
    if (this.#previous === undefined) super.resume()
  }

  override sendFollowing(frame: ClientFrame | SendFrame): void {
    if (this.#previous === undefined) super.sendFollowing(frame)
    else this.#previous.socket.send(frame)
  }

  move(previous: PreviousSocket): void {
    if (this.#previous === undefined) previous.add(this.id, this.actor)
  }

  fromPrevious(frame: ServerFrame): void {
    this.receive(frame)
  }

  previousLost(fault: Fault, mayHaveStarted: boolean): void {
    if (mayHaveStarted) this.fail(fault)
    else this.send()
  }

  lost({ fault, wasOpen, isReplaced, started }: SocketLoss): void {
    // One that was refused for its login waits for the socket that replaces this one.
    if (this.#previous !== undefined || !(isReplaced ? this.isSent : wasOpen)) return
    if (started?.includes(this.id) === false) this.#awaitConnection()
    else this.fail(fault)
  }

  protected text(): string {
    return this.#text
  }

  protected override deliver(frame: ServerFrame): void {
    // It has now had an effect.
    this.mayReauthenticate = false
    super.deliver(frame)
  }

  protected override async refused(fault: Fault): Promise<void> {
    const { cookieLogin, caller, socket } = this.connection
    if (
      fault.code !== 'auth-required' ||
      !this.mayReauthenticate ||
      cookieLogin === undefined ||
      caller !== undefined
    )
      return await super.refused(fault)
    this.mayReauthenticate = false
    // If the check replaces the socket, the new one sends the request again.
    this.#awaitConnection()
    await cookieLogin.check()
    if (socket === this.connection.socket) this.fail(fault)
  }

  #awaitConnection(): void {
    this.timer = this.connection.ifUnreachable((fault) => this.fail(fault))
  }
}
