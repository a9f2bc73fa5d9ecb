// An operation that sends only as much as its client has acknowledged.
import { streamWindow } from '../../../../client/protocol.ts'
import { pump } from '../pump.ts'
import { Operation } from './operation.ts'
import type { Caller } from '../../../../commands/framework/access.ts'

export abstract class PacedOperation extends Operation {
  /** Stream records or patches that may be sent before the next acknowledgement. */
  protected credit: number = streamWindow
  protected resume: (() => void) | undefined = undefined

  override ack(count: number): void {
    this.credit = Math.min(streamWindow, this.credit + count)
    this.resume?.()
  }

  async sendStream(
    caller: Caller,
    records: AsyncIterable<unknown>,
    shown: (record: unknown) => unknown = (record) => record,
  ): Promise<void> {
    const { id, controller } = this
    const { login, output } = this.session
    const unwatch = login.watchAccess(this, caller)
    await pump(records, controller.signal, async (record) => {
      const flushed = Promise.withResolvers<void>()
      this.credit--
      output.send({ type: 'data', id, value: shown(record), codec: this.codec }, flushed.resolve)
      if (output.isBehind) await flushed.promise
      if (this.credit < 1) await new Promise<void>((resolve) => (this.resume = resolve))
    }).finally(unwatch)
  }
}
