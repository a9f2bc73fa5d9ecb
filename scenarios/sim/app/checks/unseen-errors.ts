// Finds the errors of a simulated app that reach no caller, and that a node therefore only logs.
import { currentOwner } from '../../../../node/platform/stray-errors.ts'
import { reportsBug } from '../../../../runtime/handlers/failure-kind.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { isBug } from '../../../../runtime/faults/app-faults.ts'
import { errorText } from '../../../testing/app/app-test.ts'
import { unexpected } from '../../../testing/app/node-work.ts'
import { isFailedAssertion } from '../../../testing/app/service-table.ts'
import { isFromBadRelease } from '../bad-release.ts'
import { note } from '../timeline.ts'
import type { Node } from '../../../../node/node.ts'
import type { Arena } from '../../workloads/story.ts'

/** Adds each handler's error to the timeline. A bug fails the seed if an entity has lost a message through it. */
export function watchHandlerErrors(
  arena: Arena,
  { runtime }: Node,
  allowed: readonly string[] | undefined,
): void {
  const { deadLetters, events } = runtime.host
  events.follow(({ kind, detail }) => {
    const fault = kind === 'log' ? (detail as { details?: unknown }).details : detail
    if (Fault.is(fault) && fault.code === 'handler-failed' && !isFromBadRelease(fault))
      note(arena, fault.message)
  })
  const add = deadLetters.add.bind(deadLetters)
  deadLetters.add = (reason, envelope, fault): void => {
    add(reason, envelope, fault)
    const { origin, to } = envelope
    if (fault === undefined || reason !== 'handler-failed' || !reportsBug(fault) || isFromBadRelease(fault))
      return
    // An asker gets the error, durable work is retried, and a plain actor may crash on purpose.
    if (origin?.isAsk === true || origin?.receipt !== undefined) return
    if (runtime.cellAt(to.path)?.definition.isAtomic !== true) return
    const problem = { subject: to.path, text: `a bug has dropped a message: ${fault.message}` }
    for (const text of unexpected([problem], allowed)) arena.flaw(text)
  }
}

/**
 * A rejection that belongs to no actor would end the process without naming the seed. One that belongs to an actor
 * fails the seed only for a bug, since a correct step may await a failed request later. A test runner that listens for
 * unhandled rejections reports them all itself.
 */
export function watchRejections(arena: Arena): Disposable {
  function onUncaught(error: Error, origin: NodeJS.UncaughtExceptionOrigin): void {
    if (origin !== 'unhandledRejection') return
    const owner = currentOwner()
    // The runtime tolerates some of its own faults.
    if (owner === undefined && Fault.is(error)) return
    const subject = `nothing awaits a failed promise${owner === undefined ? '' : ` of ${owner.path}`}`
    note(arena, `${subject}: ${String(error)}`)
    if (owner === undefined) process.once('uncaughtException', () => undefined)
    if (owner === undefined || isBug(error) || isFailedAssertion(error))
      arena.flaw(`${subject}: ${errorText(error)}`)
  }
  process.on('uncaughtExceptionMonitor', onUncaught)
  return { [Symbol.dispose]: () => void process.off('uncaughtExceptionMonitor', onUncaught) }
}
