// Records what ends with an actor's incarnation: tasks, stashed messages and transient state. It only observes.
import { CallSite } from './call-site.ts'
import { changesOf, digestOf, fieldsOf } from './fields.ts'
import { messageOf } from './recording.ts'
import type { TaskOptions } from '../../../../runtime/definitions/handler-api.ts'
import type { TaskBody } from '../../../../runtime/cell/observer.ts'
import type { Self } from '../../../../runtime/definitions/actor.ts'
import type { Fields } from './fields.ts'
import type { Handled, Message, Sent } from './recording.ts'

export interface Recorder {
  /** The message whose handler is running. */
  current(self: Self): Handled | undefined
  send(kind: Sent['kind'], message: Message, own: Partial<Sent>): Sent
}

export class VolatileRecorder {
  readonly #recorder: Recorder
  /** The getter may schedule a view, so only what a handler has read or assigned is compared. */
  readonly #transients = new Map<
    Handled,
    { readonly before: Fields; readonly site: CallSite; value: unknown }
  >()

  constructor(recorder: Recorder) {
    this.#recorder = recorder
  }

  noteHandled(handled: Handled): void {
    const used = this.#transients.get(handled)
    if (used === undefined) return
    const { before, site, value } = used
    const after = fieldsOf(value)
    handled.transient = {
      before: digestOf(before),
      after: digestOf(after),
      changes: changesOf(before, after),
      site,
    }
    this.#transients.delete(handled)
  }

  task(self: Self, run: TaskBody, { context }: TaskOptions, start: (run: TaskBody) => string): string {
    if (typeof run !== 'function' || this.#recorder.current(self)?.actor === 'built-in') return start(run)
    const key = start((signal) => {
      const end = (): void => void (sent.isAnswered = !signal.aborted)
      let result: unknown
      try {
        result = run(signal)
        return result
      } finally {
        // The runtime awaits this promise too.
        if (result instanceof Promise) result.then(end, end)
        else end()
      }
    })
    const own = { key, incarnation: self, isAnswered: false }
    const sent = this.#recorder.send('task', messageOf(self.path, 'task', context), own)
    return key
  }

  stashed(self: Self): void {
    const handled = this.#recorder.current(self)
    if (handled === undefined || handled.actor === 'built-in') return
    const { to, name, text, payload, digest } = handled
    this.#recorder.send('stash', { to, name, text, payload, digest }, { incarnation: self })
  }

  usedTransient(self: Self, value: unknown, isAssigned: boolean): void {
    const handled = this.#recorder.current(self)
    if (handled?.outcome !== 'running') return
    const used = this.#transients.get(handled)
    if (used !== undefined) used.value = value
    else
      this.#transients.set(handled, {
        before: fieldsOf(isAssigned ? undefined : value),
        site: new CallSite(),
        value,
      })
  }
}
