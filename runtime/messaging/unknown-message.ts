// During a rollout, another node may have the handler that this one lacks. The message then stays at the head of its
// mailbox while the actor moves there, which keeps every sender's order.
import { endHold, hold } from '../cell/hold.ts'
import { roomName } from '../protocol/room-messages.ts'
import { onceName, reliableName } from '../protocol/system-messages.ts'
import { within } from '../time/timeout.ts'
import { extendQueuedAsks } from './ask-extension.ts'
import { callName } from '../protocol/call-message.ts'
import type { Cell } from '../cell/cell.ts'
import type { Message } from '../protocol/call-message.ts'
import type { Envelope } from '../protocol/envelope.ts'

/** For this long after a search has failed, the actor refuses that message at once. */
const failedSearchKeptMs = 1_000
/** A caller that is slower to grant more time does not delay the move. */
const extensionWaitMs = 500
const wrappersNestedMost = 3
const failedSearches = new WeakMap<Cell, { readonly name: string; readonly untilMs: number }>()

/** Call with a message that has just left the mailbox. @returns whether it was put back to wait */
export function holdsForOtherCode(cell: Cell, envelope: Envelope): boolean {
  // An unwrapped message was checked together with its wrapper.
  if (cell.host.remoting === undefined || (envelope.call ?? envelope.origin?.receipt) !== undefined)
    return false
  const search = seekHandler(cell, handlerNameOf(envelope))
  if (search === undefined) return false
  cell.mailbox.unshift(envelope)
  hold(cell, 'missing-handler')
  void search.then(() => endHold(cell, 'missing-handler'))
  return true
}

/**
 * Asks the node to move the actor to code that has the handler.
 * @returns whether the actor is moving; undefined if the message should be handled or refused here
 */
export function seekHandler(cell: Cell, name: string): Promise<boolean> | undefined {
  const { host, definition, path } = cell
  if (host.remoting === undefined || name.startsWith('$') || definition.understands(name)) return undefined
  const failed = failedSearches.get(cell)
  if (failed?.name === name && host.clock.now() < failed.untilMs) return undefined
  if (host.services === undefined) return undefined
  const missing = { type: 'seek-handler', path, definition: definition.name, message: name } as const
  const seek = async (moves: boolean): Promise<boolean> =>
    (await host.services?.call({ ...missing, moves }).catch(() => false)) === true
  return seek(false).then(async (isKnownElsewhere) => {
    // The move can take the mailbox at any moment, so the asks get their time first.
    if (isKnownElsewhere)
      await within(host.timers, { ms: extensionWaitMs }, Promise.all(extendQueuedAsks(cell)))
    if (isKnownElsewhere && (await seek(true))) return true
    failedSearches.set(cell, { name, untilMs: host.clock.now() + failedSearchKeptMs })
    return false
  })
}

/** The handler that a queued message will run, whatever wraps it. */
export function handlerNameOf(envelope: Envelope): string {
  return envelope.name === roomName ? roomHandlerOf(envelope) : innerNameOf(envelope)
}

function innerNameOf(outer: Message): string {
  let { name, payload } = outer
  for (let depth = 0; depth < wrappersNestedMost; depth++) {
    if (name !== callName && name !== onceName && name !== reliableName) break
    const inner = payload as Partial<Message> | null | undefined
    if (typeof inner?.name !== 'string') break
    name = inner.name
    payload = inner.payload
  }
  return name
}

/** The handler that a socket's request needs. Every entity with `connections` has a `connected`, if only an empty one. */
function roomHandlerOf({ payload }: Message): string {
  const { type, name } = (payload ?? {}) as { readonly type?: unknown; readonly name?: unknown }
  if (type === 'frame' && typeof name === 'string') return name
  return type === 'join' ? 'connected' : roomName
}
