// Tracks the current message, and the owner of the running code, across `await` with AsyncLocalStorage.
import { AsyncLocalStorage, AsyncResource } from 'node:async_hooks'
import { emptyResource, hasLightFrames, inFrame, LightFrame } from '../base/light-frame.ts'
import type { Clock } from '../contracts/clock.ts'
import type { Metadata } from '../protocol/call-message.ts'
import type { Envelope } from '../protocol/envelope.ts'

/** Returns the idempotency key of the next message of this name to this receiver. Each attempt gets the same keys. */
export type NextKey = (path: string, name: string) => string

/** Set while a command runs whose request has a key, and within a workflow step. Both may run again. */
export interface RepeatedWork {
  readonly nextKey?: NextKey | undefined
  readonly keyedCall?: KeyedCall | undefined
  /** The caller to whom a command's keys belong. Work that the command leaves behind keeps only this of its metadata. */
  readonly keyCaller?: string | undefined
  /** A step releases such a key at its end. Until then, the key does not expire. */
  readonly keyUsed?: (
    path: string,
    once: { readonly key: string; readonly name: string; readonly caller: string },
  ) => void
  /** Reports that a message of a step has changed an entity, or may have. */
  readonly acted?: () => void
}

/** The actor or workflow run that answers for the promises and callbacks that its code leaves behind. */
export interface Owner extends RepeatedWork {
  readonly path: string
  /** Set for a workflow's run. */
  readonly tenant?: string
  /** Rises with each attempt of the workflow step that is running. */
  readonly round?: number | undefined
  /** Set within a workflow step: reports that it has called the `flow` of its run. */
  usedFlow?(call: string): void
  /** The name of that step. */
  readonly step?: string
  /** Set for the body of a workflow, which must do the same at each replay. */
  readonly isReplayed?: boolean
  /** The clock of an actor's thread, from which a simulation supplies dates and timers. */
  readonly clock?: Clock
  /** Called for a rejection that nothing has awaited yet. */
  rejected(reason: unknown): void
  /** Called for an exception that a callback has thrown. Returns whether the thread can continue. */
  threw?(error: unknown): boolean
}

/** Keeps the repeat of a command or a step from changing other entities than its earlier attempts have. */
export interface KeyedCall {
  /**
   * @param change the entities and the message, if that can change them
   * @returns what the message must wait for, if anything; it rejects with `key-reused`
   */
  before(change: KeyedChange | undefined): Promise<void> | undefined
  /** Call after `before`. Makes the change, unless an earlier attempt has gone on after its refusal, which is then thrown. */
  make?<T>(change: KeyedChange, send: () => Promise<T>): Promise<T>
}

export interface KeyedChange {
  readonly paths: readonly string[]
  readonly name: string
}

/** Work outside any actor that is done for somebody, such as a command. */
export interface Errand extends RepeatedWork {
  /** Cleared at the end, so that a timer or connection that the work leaves behind does not act in that name. */
  metadata: Metadata | undefined
  /** The key of a command's request, and the entities of its transactions with that key. */
  readonly idempotencyKey?: string | undefined
  keyedEntities?: Set<string>
  /** Set while an app starts. */
  onAsk?: ((path: string, name: string) => void) | undefined
  /** Set while it may not send anything. Returns what to throw. */
  refuse?: (() => Error) | undefined
}

const errands = new AsyncLocalStorage<Errand>()
const handled = new AsyncLocalStorage<Envelope | undefined>()
const owners = new AsyncLocalStorage<Owner | undefined>()
// Several times faster than `AsyncLocalStorage.snapshot()`.
const outside = emptyResource()

/** False under `--no-async-context-frame`, where `enterWith` changes the `AsyncResource` for good. */
const scopeUndoesEnter = ((): boolean => {
  const [storage, resource] = [new AsyncLocalStorage<boolean>(), new AsyncResource('troupe')]
  resource.runInAsyncScope(() => storage.enterWith(true))
  const isKept = resource.runInAsyncScope(() => storage.getStore())
  storage.disable()
  return isKept === undefined
})()

/** Returns a function that runs code with the application's current stores, but without a message or an owner. */
export function captureAppStores(): <T>(run: () => T) => T {
  const caller = new AsyncResource('troupe')
  return (run) => caller.runInAsyncScope(() => handled.run(undefined, () => owners.run(undefined, run)))
}

/** Runs an async handler so that its sends are attributed to its actor, even after an `await`. */
export function inContextOf<T>(
  envelope: Envelope,
  run: (self: never, payload: unknown) => T,
  self: unknown,
): T {
  // The handler and its `self` come from the same cell; the scheduler cannot know the author's type.
  return handled.run(envelope, run, self as never, envelope.payload)
}

/**
 * Like `inContextOf`, but keeps only the owner of the caller's stores. `AsyncLocalStorage.run` copies the context on
 * entry and again on exit, which takes four times as long.
 */
export function inNewContextOf<T>(
  envelope: Envelope,
  run: (self: never, payload: unknown) => T,
  self: unknown,
): T {
  if (!scopeUndoesEnter) return inContextOf(envelope, run, self)
  const owner = owners.getStore()
  if (hasLightFrames) {
    const frame = new LightFrame(handled, envelope, owner && new LightFrame(owners, owner))
    return inFrame(frame, run, self as never, envelope.payload)
  }
  if (owner !== undefined) return asOwner(owner, () => enterAndRun(envelope, run, self))
  return outside.runInAsyncScope(enterAndRun<T>, undefined, envelope, run, self)
}

function enterAndRun<T>(envelope: Envelope, run: (self: never, payload: unknown) => T, self: unknown): T {
  handled.enterWith(envelope)
  return run(self as never, envelope.payload)
}

/** The message whose async handler runs now, if any. */
export function contextMessage(): Envelope | undefined {
  return handled.getStore()
}

/** Runs code that is not an async handler on behalf of an owner, without any of the caller's stores. */
export function asOwner<T>(owner: Owner, run: () => T): T {
  return outside.runInAsyncScope(() => {
    if (!scopeUndoesEnter) return owners.run(owner, run)
    owners.enterWith(owner)
    return run()
  })
}

/** Like `asOwner`, but keeps the caller's stores. */
export function withOwner<T>(owner: Owner, run: () => T): T {
  return owners.run(owner, run)
}

export function contextOwner(): Owner | undefined {
  return owners.getStore()
}

export function contextErrand(): Errand | undefined {
  return errands.getStore()
}

export function withErrand<T>(errand: Errand, run: () => T): T {
  return errands.run(errand, run)
}

/** What a message inherits: the metadata of the message being handled, or else that of the errand. @throws its refusal */
export function inheritedMetadata(cause: Envelope | undefined): Metadata | undefined {
  if (cause !== undefined) return cause.call?.metadata
  const errand = errands.getStore()
  if (errand?.refuse !== undefined) throw errand.refuse()
  return errand?.metadata
}

/** Node.js reports an unhandled rejection in the context that rejects it. For a request that must be the caller's. */
export function rejectAs<E>(
  caller: Owner | undefined,
  reject: ((error: E) => void) | undefined,
  error: E,
): void {
  if (caller === undefined) outOfContext(() => reject?.(error))
  else asOwner(caller, () => reject?.(error))
}

/** Runs something as if no message were being handled. */
export function outOfContext<T>(run: () => T): T {
  return outside.runInAsyncScope(run)
}

/** Queues a microtask without the caller's context, for which Node.js would allocate an `AsyncResource`. */
export function queueOutOfContext(run: () => void): void {
  if (hasLightFrames) inFrame(undefined, queueMicrotask, run, undefined)
  else outside.runInAsyncScope(queueMicrotask, undefined, run)
}

/** Wraps a shared callback, such as the scheduler pump, so it does not inherit the scheduling actor's context. */
export function outsideOfActors(run: () => void): () => void {
  return () => outside.runInAsyncScope(run)
}

/** Gives the rest of a turn to the incarnation that a restart within the turn has started. */
export function replaceTurnOwner(owner: Owner): void {
  if (owners.getStore() !== undefined) owners.enterWith(owner)
}

/** Gives each call a clean context, so that one actor's `enterWith` does not reach the next actor. */
export function isolated<A, B, R>(
  run: (first: A, second: B) => R,
  ownerOf: (first: A) => Owner,
): (first: A, second: B) => R {
  return (first, second) => {
    if (hasLightFrames) return inFrame(new LightFrame(owners, ownerOf(first)), run, first, second)
    return asOwner(ownerOf(first), run.bind(undefined, first, second))
  }
}
