// Death watch: notifies each watcher exactly once when an actor terminates.
import { detached, ended } from '../cell/cell-flags.ts'
import { STOPPED } from '../protocol/exit.ts'
import type { Ref } from '../definitions/actor.ts'
import type { Cell } from '../cell/cell.ts'
import type { Exit } from '../protocol/exit.ts'

/** The token of an actor's watch. Any other token denotes an observer callback. */
export class Watch {
  readonly watcher: Cell
  readonly ref: Ref
  /** Cancels the remote registration that exists while the target is captured. */
  unsubscribe: (() => void) | undefined = undefined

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
  const watching = (watcher.extras.watching ??= new Map())
  if (watching.has(target) || watcher.extras.watchingRemote?.has(ref.path) === true) return
  const token = new Watch(watcher, ref)
  watching.set(target, token)
  const onExit = (exit: Exit): void => watcher.signal({ type: 'down', ref, exit, watched: target })
  if ((target.flags & ended) !== 0) onExit(lastExit(target))
  else observe(target, token, onExit)
}

/** Removes a watch. The caller removes a `down` that is already queued. */
export function unwatchCell(watcher: Cell, target: Cell): void {
  const token = watcher.extrasIfAny?.watching?.get(target)
  if (token === undefined) return
  watcher.extrasIfAny?.watching?.delete(target)
  unobserve(target, token)
}

/**
 * Watches a remote actor.
 * @param watched.last the exit to report if the last local actor has no successor
 * @param start arranges one call to `notifyRemoteExit` and returns an unsubscribe function
 */
export function watchRemote(
  watcher: Cell,
  { ref, last }: { readonly ref: Ref; readonly last?: Exit | undefined },
  start: () => () => void,
): void {
  const watching = (watcher.extras.watchingRemote ??= new Map())
  if (watching.has(ref.path)) return
  // Register first: `start` may report the exit synchronously.
  const watch = { ref, last, unsubscribe: (): void => undefined }
  watching.set(ref.path, watch)
  const unsubscribe = start()
  if (watching.get(ref.path) === watch) watch.unsubscribe = unsubscribe
}

/** Queues a `down` for a remote actor, if it is still watched. */
export function notifyRemoteExit(watcher: Cell, path: string, exit: Exit): void {
  const watch = watcher.extrasIfAny?.watchingRemote?.get(path) ?? takeMigratedWatch(watcher, path)
  if (watch === undefined) return
  watcher.extrasIfAny?.watchingRemote?.delete(path)
  const last = watch instanceof Watch ? undefined : watch.last
  watcher.signal({ type: 'down', ref: watch.ref, exit: withLastKnownExit(exit, last), watched: undefined })
}

/** Replaces `never-existed` with the locally known exit, if any. */
export function withLastKnownExit(exit: Exit, last: Exit | undefined): Exit {
  return exit.cause === 'never-existed' && last !== undefined ? last : exit
}

/** Handles a target that terminated remotely before its move was confirmed here. */
function takeMigratedWatch(watcher: Cell, path: string): Watch | undefined {
  for (const [target, token] of watcher.extrasIfAny?.watching ?? []) {
    if ((target.flags & detached) === 0 || target.path !== path || !(token instanceof Watch)) continue
    watcher.extrasIfAny?.watching?.delete(target)
    target.extrasIfAny?.watchers?.delete(token)
    return token
  }
  return undefined
}

/** Removes the remote watch and every queued `down` for a path, including a predecessor's. */
export function unwatchPredecessor(watcher: Cell, path: string): void {
  watcher.extrasIfAny?.watchingRemote?.get(path)?.unsubscribe()
  watcher.extrasIfAny?.watchingRemote?.delete(path)
  watcher.signals?.remove((signal) => {
    if (signal.type !== 'down' || signal.ref.path !== path) return false
    if (signal.watched !== undefined) watcher.extrasIfAny?.watching?.delete(signal.watched)
    return true
  })
}

/** Removes all watches held by an incarnation. */
export function unwatchAll(watcher: Cell): void {
  const { watching, watchingRemote } = watcher.extras
  for (const target of watching?.keys() ?? []) unwatchCell(watcher, target)
  for (const { unsubscribe } of watchingRemote?.values() ?? []) unsubscribe()
  watchingRemote?.clear()
}

/** Registers a termination callback under `token`. */
export function observe(target: Cell, token: object, onExit: (exit: Exit) => void): void {
  const watchers = (target.extras.watchers ??= new Map())
  watchers.set(token, onExit)
}

export function unobserve(target: Cell, token: object): void {
  target.extrasIfAny?.watchers?.delete(token)
  if (token instanceof Watch) token.unsubscribe?.()
}

/** A normal stop is not stored, so it is the default. */
export function lastExit(target: Cell): Exit {
  return target.extrasIfAny?.exit ?? STOPPED
}

/** Registers a termination callback that runs after all watchers. */
export function whenEnded(cell: Cell, onExit: (exit: Exit) => void): void {
  const { extras } = cell
  // A push onto an empty array would reserve room for 17 elements.
  if (extras.whenEnded === undefined) extras.whenEnded = [onExit]
  else extras.whenEnded.push(onExit)
}

export function notifyWatchers(cell: Cell, exit: Exit): void {
  const watchers = cell.extrasIfAny?.watchers
  if (watchers === undefined) return
  cell.extras.watchers = undefined
  for (const onExit of watchers.values()) onExit(exit)
}
