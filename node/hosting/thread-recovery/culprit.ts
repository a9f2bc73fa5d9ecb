// Finds out, inside a worker that is about to be lost, whose code is running.
import { contextMessage } from '../../../runtime/cell/context.ts'
import { currentOwner } from '../../platform/stray-errors.ts'
import type { Host } from '../../../runtime/cell/cell.ts'
import type { Culprit } from '../../../runtime/contracts/threads.ts'
import type { Envelope } from '../../../runtime/protocol/envelope.ts'

export function runningCulprit(host: Host): Culprit | undefined {
  const actor = host.current?.to.path ?? currentOwner()?.path
  return storedWorkOf(host.current ?? contextMessage()) ?? (actor === undefined ? undefined : { actor })
}

/** Undefined unless it is a reliable message or a durable timer that will be delivered again. */
export function storedWorkOf(message: Envelope | undefined): Culprit | undefined {
  const receipt = message?.origin?.receipt
  if (message === undefined || receipt?.willBeRedelivered !== true) return undefined
  return { actor: message.to.path, handler: message.name, work: receipt.id }
}
