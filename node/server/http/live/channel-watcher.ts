// Passes the frames of a watched value to a client's operation.
import type { Fault } from '../../../../runtime/faults/fault.ts'
import type { Watch } from '../../../features/live-views/live-hub.ts'
import type { Watcher } from '../../../features/live-views/shared-value.ts'
import type { LiveChannel } from './live-channel.ts'

export class ChannelWatcher implements Watcher {
  readonly viewer: Watcher['viewer']
  readonly isCompact: LiveChannel['isCompact']
  readonly watch: Watch
  readonly #channel: LiveChannel
  readonly #resume = (): void => (this.#channel.controller.aborted ? undefined : this.watch.resume())

  constructor(channel: LiveChannel, viewer: Watcher['viewer'], start: (watcher: Watcher) => Watch) {
    this.#channel = channel
    this.viewer = viewer
    this.isCompact = channel.isCompact
    this.watch = start(this)
  }

  send(members: string): boolean {
    return this.#channel.controller.aborted || this.#channel.offer(members, this.#resume)
  }

  stalled(fault: Fault): void {
    this.#channel.send({ type: 'stale', id: this.#channel.id, error: fault.toJSON() })
    this.#channel.leaveIfCutOff()
  }

  fail(fault: Fault): void {
    this.#channel.controller.abort(fault)
  }
}
