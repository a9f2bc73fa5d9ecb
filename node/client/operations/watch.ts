// A watch or a feed. It starts again after a move, a reconnection or an outage.
import { hasTrait } from '../../../runtime/faults/declaration.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'
import { mayRetry } from '../../../runtime/protocol/outage.ts'
import { OpenOperation } from './open-operation.ts'
import type { Carrier, Receiver, SocketLoss } from './open-operation.ts'
import type { PreviousSocket } from '../previous-socket.ts'
import type { Operation, ServerFrame } from '../protocol.ts'

const resumeDelayMs = 1_000

export function isPassing(fault: Fault): boolean {
  return hasTrait(fault, 'resumable') || mayRetry(fault)
}

export class Watch extends OpenOperation {
  readonly #operation: () => Operation

  /** @param operation is called for each attempt */
  constructor(connection: Carrier, operation: () => Operation, receiver: Receiver) {
    super(connection, receiver)
    this.#operation = operation
    // Input that cannot be encoded must fail now, and not when the socket opens.
    this.text()
  }

  move(previous: PreviousSocket): void {
    previous.socket.send({ type: 'cancel', id: this.id })
  }

  fromPrevious(_frame: ServerFrame): void {}

  previousLost(_fault: Fault): void {}

  lost({ cause }: SocketLoss): void {
    // Nothing was delivered if the user is still unknown, so a watch may continue with any later token.
    if (this.receiver.author === undefined) this.author?.forgetToken(this.connection.sentToken)
    this.interrupt(cause)
  }

  protected text(): string {
    return JSON.stringify(this.#operation())
  }

  protected interrupt(cause: Fault): void {
    if (this.isOpen) this.receiver.interrupted?.(cause)
  }

  protected override deliver(frame: ServerFrame): void {
    this.mayReauthenticate = true
    super.deliver(frame)
  }

  protected override async refused(fault: Fault): Promise<void> {
    if (isPassing(fault)) this.#resumeLater(fault)
    else await super.refused(fault)
  }

  protected override lacksToken(fault: Fault): void {
    this.#resumeLater(fault)
  }

  #resumeLater(cause: Fault): void {
    const { connection } = this
    this.timer = connection.schedule(
      () => this.resend(),
      resumeDelayMs * (0.5 + connection.platform.random()),
    )
    this.interrupt(cause)
  }
}
