// Serves the frames `call`, `ask`, `tell` and `query`, which have one result.
import { askAccepted } from '../../client-message.ts'
import { asObject } from '../../json.ts'
import { queryFor } from '../../query-gateway.ts'
import { readCodec } from '../../value-codec.ts'
import { Operation } from './operation.ts'
import { acceptMessage, admitCommand, findCommand, shownOutput } from './targets.ts'

export class RequestOperation extends Operation {
  override begin(): void {
    this.awaited = 'request'
    this.session.context.listener.counts.active++
    this.session.refuseIfStopping()
  }

  run(): Promise<unknown> {
    const { type } = this.frame
    if (type === 'call') return this.#call()
    return type === 'query' ? this.#query() : this.#send()
  }

  override refused(error: unknown): void {
    this.session.intake.skip(this.frame, error)
  }

  override end(): void {
    this.session.context.listener.counts.active--
  }

  async #call(): Promise<unknown> {
    const { session } = this
    const { name, input, options, elsewhere } = await admitCommand(this, session)
    const { caller, idempotencyKey, signal } = options
    if (elsewhere !== undefined)
      return JSON.parse(await elsewhere({ body: input, caller, idempotencyKey }, signal))
    const command = await findCommand(name, session)
    return shownOutput(
      this.frame,
      command,
      await session.context.node.apps.runner.call(command, input, options),
    )
  }

  async #send(): Promise<unknown> {
    const { message } = await acceptMessage(this, this.session)
    if (this.frame['type'] === 'tell') return await this.session.context.gateway.tell(message)
    return await askAccepted(message, this.controller)
  }

  #query(): Promise<unknown> {
    const { input: given = {} } = this.frame
    const input = asObject(given)
    this.codec = readCodec(input['codec'])
    return this.session.login.admit(this).then((caller) => queryFor(this.session.context.node, caller, input))
  }
}
