// Serves the frames `stream` and `ask-stream`: the records of a command or of an actor's generator.
import { isForUsers } from '../../../../cluster/shutdown/request-gate.ts'
import { PacedOperation } from './paced.ts'
import { acceptMessage, admitCommand, findCommand, shownOutput } from './targets.ts'

export class StreamOperation extends PacedOperation {
  override begin(): void {
    if (this.frame['type'] === 'ask-stream') this.#delayStop()
  }

  run(): Promise<void> {
    return this.frame['type'] === 'stream' ? this.#ofCommand() : this.#ofActor()
  }

  override end(): void {
    if (this.awaited === 'stream') this.session.context.listener.socketStreams--
  }

  #delayStop(): void {
    this.session.refuseIfStopping()
    this.awaited = 'stream'
    this.session.context.listener.socketStreams++
  }

  async #ofCommand(): Promise<void> {
    const { session, frame } = this
    const { runner } = session.context.node.apps
    const { name, input, options, elsewhere } = await admitCommand(this, session)
    if (elsewhere !== undefined) session.redirectToOtherRelease(name)
    const command = await findCommand(name, session)
    if (isForUsers(command)) this.#delayStop()
    this.recheck = (now) => runner.authorize(command, input, session.login.withAddress(now))
    const records = await runner.open(command, input, options)
    await this.sendStream(options.caller, records, (data) => shownOutput(frame, command, data))
  }

  async #ofActor(): Promise<void> {
    const { gateway } = this.session.context
    const { caller, message } = await acceptMessage(this, this.session)
    this.recheck = (now) => gateway.authorize('ask', message, now)
    await this.sendStream(caller, gateway.stream(message, this.controller.signal))
  }
}
