// Serves the frame `subscribe`. A topic cannot be paused, so a client that falls behind is disconnected.
import { once } from 'node:events'
import { readName } from '../../client-message.ts'
import { encodeReply, readCodec } from '../../value-codec.ts'
import { Operation } from './operation.ts'
import type { DeliveryGuard } from '../../live/delivery-guard.ts'

export class SubscriptionOperation extends Operation {
  async run(): Promise<void> {
    const { id, controller, frame } = this
    const { context, login, output } = this.session
    const codec = (this.codec = readCodec(frame['codec']))
    const topic = readName('topic', frame['topic'])
    const hasKeys = frame['keys'] === true
    const ended = once(controller.signal, 'abort')
    const caller = await login.admit(this)
    let guard: DeliveryGuard | undefined
    const listener = (message: unknown, key: string | undefined): void => {
      try {
        const value = encodeReply(message, codec)
        guard?.pass(() => output.send({ type: 'data', id, value, codec, key: hasKeys ? key : undefined }))
      } catch (error) {
        // Skipping the message would hide its loss from the client.
        controller.abort(error)
      }
    }
    await using _ = await context.gateway.subscribe(
      topic,
      { caller, seats: this.socketSeats },
      listener,
      (subject) => {
        guard = this.follow(caller, subject)
      },
    )
    const unwatch = login.watchAccess(this, caller)
    output.send({ type: 'subscribed', id })
    await ended
    unwatch()
    controller.signal.throwIfAborted()
  }
}
