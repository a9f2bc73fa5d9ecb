// Serves the frames `watch`, `watch-query`, `watch-read` and `events`, as a channel of the live gateway.
import { Fault } from '../../../../../runtime/faults/fault.ts'
import { watchWindow } from '../../../../client/protocol.ts'
import { readName } from '../../client-message.ts'
import { asObject } from '../../json.ts'
import { PacedOperation } from './paced.ts'
import type { Caller } from '../../../../commands/framework/access.ts'
import type { Watch } from '../../../../features/live-views/live-hub.ts'
import type { DeliveryGuard } from '../../live/delivery-guard.ts'
import type { LiveChannel, LiveType } from '../../live/live-gateway.ts'

export class WatchOperation extends PacedOperation {
  #guard: DeliveryGuard | undefined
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
    const unwatch = type === 'events' ? undefined : login.watchAccess(this, caller)
    await context.live.serve(type, input, this.channel(caller)).finally(unwatch)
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

  protected channel(caller: Caller): LiveChannel {
    const { id, controller, session } = this
    const { context, output, intake, operations, seats } = session
    return {
      id,
      caller,
      controller,
      socket: output.socket,
      otherReleases: context.otherReleases,
      hasMoved: () => session.hasMoved,
      isCompact: this.frame['acks'] === true,
      seats: this.socketSeats,
      seated: (seat) => void seats.set(id, seat),
      admitted: () => undefined,
      confirmLogin: () => session.login.confirm(this, caller),
      inOrder: (path, accept) => intake.inOrder(path, accept),
      endAll(path, fault) {
        for (const other of operations.values()) if (other.subject === path) other.closedByRoom(fault)
      },
      send: (frame) =>
        output.send(
          frame.type === 'stale'
            ? { ...frame, error: context.report(Fault.from(frame.error), caller).toJSON() }
            : frame,
        ),
      offer: (members, drained) => this.#offer(`{"id":${id},${members}}`, drained),
      stream: (records) => this.sendStream(caller, records),
      redirect: () => output.socket.close(1013, 'the node has no contact with its cluster'),
      recheck: (check) => void (this.recheck = check),
      follow: (subject) => void (this.#guard = this.follow(caller, subject)),
      confirmed: () => new Promise((resolve) => this.#guard?.pass(resolve)),
      markable: (catchUp) => {
        if (this.frame['marks'] !== true) return
        this.#catchUp = catchUp
        output.send({ type: 'markable', id })
      },
      onUpdate: (listener) => {
        this.#onUpdate = listener
        if (this.#early !== undefined) this.update(this.#early.value)
      },
    }
  }

  #offer(text: string, drained: () => void): boolean {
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
