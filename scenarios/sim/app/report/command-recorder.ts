// Records each run of an app's commands, and how it has ended. It only observes.
import { contextErrand } from '../../../../runtime/cell/context.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { brief } from '../timeline.ts'
import { CallSite } from './call-site.ts'
import { thrownKindOf } from './recording.ts'
import type { Errand } from '../../../../runtime/cell/context.ts'
import type { CommandObserver } from '../command-runs.ts'
import type { Invocation, Moment } from './recording.ts'

export class CommandRecorder {
  readonly observe: CommandObserver
  readonly #invocations: Invocation[] = []
  readonly #byErrand = new WeakMap<Errand, Invocation>()
  readonly #throws = new Map<Invocation, CallSite>()

  constructor(now: (node: string, errand: Errand | undefined) => Moment) {
    this.observe = ({ name, input, context, run }) => {
      const errand = contextErrand()
      const invocation: Invocation = {
        ...now(context.node.name, errand),
        command: `"${name}" ${brief(input)}`,
        key: context.idempotencyKey,
        handler: run,
        place: undefined,
        outcome: 'running',
        reply: '',
      }
      this.#invocations.push(invocation)
      if (errand !== undefined) this.#byErrand.set(errand, invocation)
      return (outcome, value) => {
        Object.assign(invocation, now(context.node.name, errand), { outcome, reply: brief(value) })
        if (outcome === 'returned') return
        invocation.thrown = thrownKindOf(value)
        if (Fault.is(value)) Object.assign(invocation, { outcome: 'refused', faultCode: value.code })
        if (value instanceof Error) this.#throws.set(invocation, new CallSite(value))
      }
    }
  }

  /** The command to which the calling code belongs. */
  get current(): Invocation | undefined {
    const errand = contextErrand()
    return errand && this.#byErrand.get(errand)
  }

  /** Call after the run. */
  read(): Invocation[] {
    for (const [one, site] of this.#throws) one.thrownAt = site.line()
    return this.#invocations
  }
}
