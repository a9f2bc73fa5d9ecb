// Keeps the thread alive when an error that nothing catches belongs to one actor.
import { Cell } from '../../runtime/cell/cell.ts'
import { contextMessage, contextOwner } from '../../runtime/cell/context.ts'
import { ownerOf } from '../../runtime/lifecycle/actor-owner.ts'
import type { Owner } from '../../runtime/cell/context.ts'

const tolerated = new WeakMap<object, () => void>()

/** Calls `report` instead of ending the thread if `error` is never caught. */
export function tolerateUncaught(error: Error, report: () => void): void {
  tolerated.set(error, report)
}

/** The actor or workflow run that started the running callback, or made the rejected promise. */
export function currentOwner(): Owner | undefined {
  const actor = contextMessage()?.to
  return contextOwner() ?? (actor instanceof Cell ? ownerOf(actor) : undefined)
}

/** Idempotent. It uses a monitor, so that every other error still gets the process's own handling. */
export function containStrayErrors(): void {
  if (!process.listeners('uncaughtExceptionMonitor').includes(onUncaught))
    process.on('uncaughtExceptionMonitor', onUncaught)
}

/** Hands an unhandled rejection to its owner, and returns whether it has one. */
export function containRejection(reason: unknown, owner: Owner | undefined = currentOwner()): boolean {
  const report = tolerated.get(reason as object)
  if (report === undefined && owner === undefined) return false
  // A promise that is awaited later would otherwise print a warning.
  if (!process.listeners('rejectionHandled').includes(ignore)) process.on('rejectionHandled', ignore)
  if (report === undefined) owner?.rejected(reason)
  else report()
  return true
}

function onUncaught(error: Error, origin: NodeJS.UncaughtExceptionOrigin): void {
  const isContained =
    origin === 'unhandledRejection' || tolerated.has(error)
      ? containRejection(error)
      : currentOwner()?.threw?.(error)
  if (isContained === true) process.once('uncaughtException', ignore)
}

function ignore(): void {}
