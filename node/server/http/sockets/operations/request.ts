// Serves the frames `call`, `ask`, `tell` and `query`, which have one result.
import { askAccepted } from '../../client-message.ts'
import { asObject } from '../../json.ts'
import { queryFor } from '../../query-gateway.ts'
import { readCodec } from '../../value-codec.ts'
import { Operation } from './operation.ts'
import { acceptMessage, admitCommand, findCommand, shownOutput } from './targets.ts'
import type { RemoteCommand } from '../../other-releases.ts'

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
    const { node, otherReleases } = session.context
    const forward = async (remote: RemoteCommand): Promise<unknown> =>
      JSON.parse(await remote({ body: input, caller, idempotencyKey }, signal))
    if (elsewhere !== undefined) return await forward(elsewhere)
    const command = await findCommand(name, session)
    const result = await node.apps.runner.call(command, input, options).catch(async (error: unknown) => {
      if (otherReleases === undefined) throw error
      return await forward(await otherReleases.findReader(command, error))
    })
    return shownOutput(this.frame, command, result)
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
