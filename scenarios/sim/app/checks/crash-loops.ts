// Finds the plain actors that still crash on a bug when a simulation's faults have ended.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { isBug } from '../../../../runtime/faults/app-faults.ts'
import { thrownLine } from '../../../../runtime/faults/stack-head.ts'
import { isFromBadRelease } from '../bad-release.ts'
import type { Node } from '../../../../node/node.ts'
import type { Problem } from '../../../testing/app/node-work.ts'
import type { Arena } from '../../workloads/story.ts'

/** Fewer crashes may each come from one bad message. */
const loopCrashes = 3

export class CrashLoops {
  readonly #crashes = new Map<string, { readonly count: number; readonly lasting: Fault | undefined }>()

  watch(arena: Arena, { runtime }: Node): void {
    runtime.host.events.follow(({ kind, subject: { path }, detail }) => {
      if (kind !== 'failed' || !Fault.is(detail) || !isBug(detail.cause) || isFromBadRelease(detail)) return
      const count = (this.#crashes.get(path)?.count ?? 0) + 1
      this.#crashes.set(path, { count, lasting: arena.isCalm ? detail : undefined })
    })
  }

  problems(): Problem[] {
    return [...this.#crashes].flatMap(([subject, { count, lasting }]) => {
      if (lasting === undefined || count < loopCrashes) return []
      const line = thrownLine(lasting.cause)
      const text = `${subject} still crashes on a bug after the faults have ended${line === undefined ? '' : `, at ${line}`}: ${lasting.message}`
      return { subject, text }
    })
  }
}
