// Converts one thread's lifecycle events to plain data while the node has subscribers.
import { outsideOfActors } from '../../../runtime/cell/context.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { Operator } from '../operator.ts'
import type { LifecycleEvent } from '../../../runtime/cell/diagnostics/event-log.ts'
import type { LifecycleNotice } from '../../../runtime/definitions/handler-api.ts'
import type { Runtime } from '../../../runtime/runtime.ts'

/** Lifecycle events per request from a worker to the main thread. */
const noticeBatchMax = 256

export class LifecycleFeed {
  readonly #runtime: Runtime
  readonly #publish: (notices: LifecycleNotice[]) => void
  readonly #operator = new Operator()
  readonly #pending: LifecycleNotice[] = []

  constructor(runtime: Runtime, publish: (notices: LifecycleNotice[]) => void) {
    this.#runtime = runtime
    this.#publish = publish
  }

  setEnabled(isEnabled: boolean): void {
    const { host, guardian } = this.#runtime
    host.events.unfollow(this.#follow)
    if (isEnabled && !host.events.follow(this.#follow))
      guardian.self?.log.error(
        'Cannot deliver lifecycle events to actors: the event log has too many subscribers',
      )
  }

  /** Runs in the middle of a transition, so publishing is deferred. */
  readonly #follow = ({ kind, subject, atMs, detail }: LifecycleEvent): void => {
    if (kind === 'log') return
    const { host, startedAtWallMs } = this.#runtime
    if (this.#pending.length === 0) host.clock.soon(this.#flush)
    this.#pending.push({
      kind,
      path: subject.path,
      node: host.name,
      atMs: startedAtWallMs + atMs,
      detail: Fault.is(detail) ? detail.toJSON() : this.#operator.plain(detail),
    })
  }

  readonly #flush = outsideOfActors(() => {
    const notices = this.#pending.splice(0)
    for (let at = 0; at < notices.length; at += noticeBatchMax)
      this.#publish(notices.slice(at, at + noticeBatchMax))
  })
}
