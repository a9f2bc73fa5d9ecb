// Death watch: notifies each watcher exactly once when an actor terminates.
import { away, ended } from './cell-flags.ts'
import { STOPPED } from './exit.ts'
import type { Ref } from './actor.ts'
import type { Cell } from './cell.ts'
import type { Exit } from './exit.ts'

/** The token of an actor's watch. Any other token denotes an observer callback. */
export class Watch {
  readonly watcher: Cell
  readonly ref: Ref
  /** Cancels the remote registration that exists while the target is captured. */
  takeBack: (() => void) | undefined = undefined

  constructor(watcher: Cell, ref: Ref) {
    this.watcher = watcher
    this.ref = ref
  }
}

/** Undefined for an observer callback. */
export function watcherOf(token: object): Cell | undefined {
  return token instanceof Watch ? token.watcher : undefined
}

/** Watches a local actor. Idempotent. */
export function watchCell(watcher: Cell, target: Cell, ref: Ref): void {
  const watching = (watcher.rare.watching ??= new Map())
  if (watching.has(target) || watcher.rare.watchingFar?.has(ref.path) === true) return
  const token = new Watch(watcher, ref)
  watching.set(target, token)
  const hear = (exit: Exit): void => watcher.signal({ type: 'down', ref, exit, watched: target })
  if ((target.flags & ended) !== 0) hear(lastExit(target))
  else observe(target, token, hear)
}

/** Removes a watch and any queued `down` for it. */
export function unwatchCell(watcher: Cell, target: Cell): void {
  const token = watcher.rareIfAny?.watching?.get(target)
  if (token === undefined) return
  watcher.rareIfAny?.watching?.delete(target)
  unobserve(target, token)
  watcher.signals?.remove((signal) => signal.type === 'down' && signal.watched === target)
}

/**
 * Watches a remote actor.
 * @param watched.last the exit to report if the last local actor has no successor
 * @param start arranges one call to `notifyRemoteExit` and returns an unsubscribe function
 */
export function watchFar(
  watcher: Cell,
  { ref, last }: { readonly ref: Ref; readonly last?: Exit | undefined },
  start: () => () => void,
): void {
  const watching = (watcher.rare.watchingFar ??= new Map())
  if (watching.has(ref.path)) return
  // Register first: `start` may report the exit synchronously.
  const watch = { ref, last, takeBack: (): void => undefined }
  watching.set(ref.path, watch)
  const takeBack = start()
  if (watching.get(ref.path) === watch) watch.takeBack = takeBack
}

/** Queues a `down` for a remote actor, if it is still watched. */
export function hearFar(watcher: Cell, path: string, exit: Exit): void {
  const watch = watcher.rareIfAny?.watchingFar?.get(path) ?? takeDeparted(watcher, path)
  if (watch === undefined) return
  watcher.rareIfAny?.watchingFar?.delete(path)
  const last = watch instanceof Watch ? undefined : watch.last
  watcher.signal({ type: 'down', ref: watch.ref, exit: remembered(exit, last), watched: undefined })
}

/** Replaces `never-existed` with the locally known exit, if any. */
export function remembered(exit: Exit, last: Exit | undefined): Exit {
  return exit.cause === 'never-existed' && last !== undefined ? last : exit
}

/** Handles a target that terminated remotely before its move was confirmed here. */
function takeDeparted(watcher: Cell, path: string): Watch | undefined {
  for (const [target, token] of watcher.rareIfAny?.watching ?? []) {
    if ((target.flags & away) === 0 || target.path !== path || !(token instanceof Watch)) continue
    watcher.rareIfAny?.watching?.delete(target)
    target.rareIfAny?.watchers?.delete(token)
    return token
  }
  return undefined
}

/** Removes the remote watch and every queued `down` for a path, including a predecessor's. */
export function unwatchPredecessor(watcher: Cell, path: string): void {
  watcher.rareIfAny?.watchingFar?.get(path)?.takeBack()
  watcher.rareIfAny?.watchingFar?.delete(path)
  watcher.signals?.remove((signal) => {
    if (signal.type !== 'down' || signal.ref.path !== path) return false
    if (signal.watched !== undefined) watcher.rareIfAny?.watching?.delete(signal.watched)
    return true
  })
}

/** Removes all watches held by an incarnation. */
export function unwatchAll(watcher: Cell): void {
  const { watching, watchingFar } = watcher.rare
  for (const target of watching?.keys() ?? []) unwatchCell(watcher, target)
  for (const { takeBack } of watchingFar?.values() ?? []) takeBack()
  watchingFar?.clear()
}

/** Registers a termination callback under `token`. */
export function observe(target: Cell, token: object, hear: (exit: Exit) => void): void {
  const watchers = (target.rare.watchers ??= new Map())
  watchers.set(token, hear)
}

export function unobserve(target: Cell, token: object): void {
  target.rareIfAny?.watchers?.delete(token)
  if (token instanceof Watch) token.takeBack?.()
}

/** A normal stop is not stored, so it is the default. */
export function lastExit(target: Cell): Exit {
  return target.rareIfAny?.exit ?? STOPPED
}

/** Registers a termination callback that runs after all watchers. */
export function whenEnded(cell: Cell, hear: (exit: Exit) => void): void {
  const { rare } = cell
  rare.whenEnded ??= []
  rare.whenEnded.push(hear)
}

export function announceEnd(cell: Cell, exit: Exit): void {
  const watchers = cell.rareIfAny?.watchers
  if (watchers === undefined) return
  cell.rare.watchers = undefined
  for (const hear of watchers.values()) hear(exit)
}
