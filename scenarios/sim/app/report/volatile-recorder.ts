// Records what ends with an actor's incarnation: tasks, stashed messages and transient state. It only observes.
import { ActorSelf } from '../../../../runtime/self.ts'
import { replaceMember } from '../../determinism-guard.ts'
import { CallSite } from './call-site.ts'
import { changesOf, digestOf, fieldsOf } from './fields.ts'
import { messageOf } from './recording.ts'
import type { TaskOptions } from '../../../../runtime/handler-api.ts'
import type { Fields } from './fields.ts'
import type { Handled, Message, Sent } from './recording.ts'

export interface Recorder {
  /** The message whose handler is running. */
  current(self: ActorSelf): Handled | undefined
  send(kind: Sent['kind'], message: Message, own: Partial<Sent>): Sent
}

export class VolatileRecorder implements Disposable {
  readonly #recorder: Recorder
  readonly #undo = new DisposableStack()
  /** The getter may schedule a view, so only what a handler has read or assigned is compared. */
  readonly #transients = new Map<
    Handled,
    { readonly before: Fields; readonly site: CallSite; value: unknown }
  >()

  constructor(recorder: Recorder) {
    this.#recorder = recorder
    this.#observeTasks()
    this.#observeStash()
    this.#observeTransient()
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

  [Symbol.dispose](): void {
    this.#undo.dispose()
  }

  #observeTasks(): void {
    const recorder = this.#recorder
    const original = Reflect.get(ActorSelf.prototype, 'task')
    function task(this: ActorSelf, run: (signal: AbortSignal) => unknown, options?: TaskOptions): unknown {
      if (typeof run !== 'function' || recorder.current(this)?.actor === 'built-in')
        return Reflect.apply(original, this, [run, options])
      const observed = (signal: AbortSignal): unknown => {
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
      }
      const key = Reflect.apply(original, this, [observed, options])
      const sent = recorder.send('task', messageOf(this.path, 'task', options?.context), {
        key,
        incarnation: this,
        isAnswered: false,
      })
      return key
    }
    this.#undo.defer(replaceMember(ActorSelf.prototype, 'task', task))
  }

  #observeStash(): void {
    const recorder = this.#recorder
    const original = Reflect.get(ActorSelf.prototype, 'stash')
    function stash(this: ActorSelf): void {
      Reflect.apply(original, this, [])
      const handled = recorder.current(this)
      if (handled === undefined || handled.actor === 'built-in') return
      const { to, name, text, payload, digest } = handled
      recorder.send('stash', { to, name, text, payload, digest }, { incarnation: this })
    }
    this.#undo.defer(replaceMember(ActorSelf.prototype, 'stash', stash))
  }

  #observeTransient(): void {
    const { prototype } = ActorSelf
    const original = Object.getOwnPropertyDescriptor(prototype, 'transient') ?? {}
    const note = (self: ActorSelf, value: unknown, isAssigned: boolean): void => {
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
    Object.defineProperty(prototype, 'transient', {
      ...original,
      get(this: ActorSelf): unknown {
        const value: unknown = original.get?.call(this)
        note(this, value, false)
        return value
      },
      set(this: ActorSelf, value: unknown): void {
        original.set?.call(this, value)
        note(this, value, true)
      },
    })
    this.#undo.defer(() => void Object.defineProperty(prototype, 'transient', original))
  }
}
