// Serves the frames `watch`, `watch-query`, `watch-read` and `events`, as a channel of the live gateway.
import { Fault } from '../../../../../runtime/faults/fault.ts'
import { watchWindow } from '../../../../client/protocol.ts'
import { readName } from '../../client-message.ts'
import { asObject } from '../../json.ts'
import { PacedOperation } from './paced.ts'
import { WatchChannel } from './watch-channel.ts'
import type { Caller } from '../../../../commands/framework/access.ts'
import type { Watch } from '../../../../features/live-views/live-hub.ts'
import type { DeliveryGuard, Subject } from '../../live/delivery-guard.ts'
import type { Part } from '../../live/live-channel.ts'
import type { LiveType } from '../../live/live-gateway.ts'
import type { ChannelOperation } from './watch-channel.ts'

export class WatchOperation extends PacedOperation implements ChannelOperation {
  #guard: DeliveryGuard | undefined
  /** The newest comes first. */
  #parts: readonly Part[] = []
  /** Unset while a `mark` is being answered. */
  #catchUp: Watch['catchUp'] | undefined
  #onUpdate: ((value: unknown) => void) | undefined
  /** An update that arrived before the operation was ready for it. */
  #early: { readonly value: unknown } | undefined

  async run(): Promise<void> {
    const { session, frame } = this
    const { context, login } = session
    const { input: given = {} } = frame
    const type = frame['type'] as LiveType
    this.codec = 'exact'
    if (type !== 'events') this.credit = frame['acks'] === true ? watchWindow : Infinity
    const input = asObject(given)
    const caller = await login.admit(this)
    const read = type === 'watch-read' ? readName('name', input['name']) : undefined
    if (read !== undefined && (await context.otherReleases?.findCommand(read)) !== undefined)
      session.redirectToOtherRelease(read)
    // A stream watches the token itself.
    if (type !== 'events') this.atEnd({ end: login.watchAccess(this, caller) })
    await context.live.serve(type, input, new WatchChannel(this, session, caller))
    this.staysOpen = type !== 'events'
  }

  override update(value: unknown): void {
    try {
      if (this.#onUpdate === undefined) this.#early = { value }
      else this.#onUpdate(value)
    } catch (error) {
      this.controller.abort(error)
    }
  }

  /** A write may also have changed what the caller may see. The client then opens the watch again, and learns the result. */
  override async mark(): Promise<void> {
    const { id, controller } = this
    const { login, output } = this.session
    const catchUp = this.#catchUp
    if (catchUp === undefined) return
    this.#catchUp = undefined
    const reached = await login
      .readmit(this)
      .then((isSame) => (isSame ? catchUp() : undefined))
      .catch(() => undefined)
    const answer = (): void => {
      this.#catchUp = catchUp
      if (!controller.aborted)
        output.send({ type: 'marked', id, isCurrent: reached !== undefined, ...reached })
    }
    if (this.#guard === undefined || reached === undefined) answer()
    else this.#guard.pass(answer)
  }

  override closedByRoom(fault: Fault): void {
    const mayReopen = this.frame['type'] === 'watch'
    super.closedByRoom(
      mayReopen ? Fault.from({ ...fault.toJSON(), details: { ...fault.details, mayReopen } }) : fault,
    )
  }

  /** The room has admitted the seat. */
  admitted(): void {}

  guardDeliveries(caller: Caller, subject: Subject): void {
    this.#guard = this.follow(caller, subject)
  }

  confirmed(): Promise<void> {
    return new Promise((resolve) => this.#guard?.pass(resolve))
  }

  markable(catchUp: Watch['catchUp']): void {
    if (this.frame['marks'] !== true) return
    this.#catchUp = catchUp
    this.session.output.send({ type: 'markable', id: this.id })
  }

  onUpdate(listener: (value: unknown) => void): void {
    this.#onUpdate = listener
    if (this.#early !== undefined) this.update(this.#early.value)
  }

  atEnd(part: Part): void {
    this.#parts = this.#parts.toSpliced(0, 0, part)
  }

  override end(): void {
    for (const part of this.#parts) part.end()
  }

  offer(text: string, drained: () => void): boolean {
    const { output } = this.session
    if (this.credit < 1) {
      this.resume = () => {
        this.resume = undefined
        drained()
      }
      return false
    }
    if (output.isBehind) {
      output.whenDrained(drained)
      return false
    }
    this.credit--
    if (this.#guard === undefined) output.write(text)
    else this.#guard.pass(() => output.write(text))
    return true
  }
}
