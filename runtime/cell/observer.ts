// Lets a simulation see what actors do, while it replays a failed seed. Without an observer, each place costs one check.
import type { AskOptions, Self, TellOptions } from '../definitions/actor.ts'
import type { TaskOptions } from '../definitions/handler-api.ts'

export interface ObservedTimer {
  readonly key: string
  readonly name: string
  readonly payload: unknown
  readonly delayMs: number
  readonly periodMs?: number | undefined
  readonly isDurable: boolean
  readonly catchesUp: boolean
  readonly hasOwnKey: boolean
}

export interface ObservedAsk {
  readonly options: AskOptions | undefined
  readonly reply: Promise<unknown>
}

export type TaskBody = (signal: AbortSignal) => unknown

/** It must not change the run, so it sets no timer and draws no random value. Each method runs within the caller's call. */
export interface Observer {
  told(to: string, name: string, payload: unknown, options: TellOptions | undefined): void
  asked(to: string, name: string, payload: unknown, call: ObservedAsk): void
  timerStarted(self: Self, timer: ObservedTimer): void
  cancelled(self: Self, key: string): void
  stashed(self: Self): void
  usedTransient(self: Self, value: unknown, isAssigned: boolean): void
  /** Calls `start` with a function that runs `run`, and returns its result, the task's key. */
  task(self: Self, run: TaskBody, options: TaskOptions, start: (run: TaskBody) => string): string
  /** @returns the function to run in place of `body` */
  transaction<E extends { readonly path: string }>(body: (...entities: E[]) => unknown): typeof body
  /** Present in the replay that finds the line of each assignment. */
  readonly tracer: StateTracer | undefined
}

/** Hands the handlers proxies of their state. */
export interface StateTracer {
  proxied(self: Self, state: unknown): unknown
  replaced(self: Self): void
  persisting<T>(self: Self, persist: () => T): T
  /** Replaces the proxies in a value by their objects, in place. */
  unwrapped<T>(value: T): T
}

export const observation: { observer: Observer | undefined } = { observer: undefined }

/** Returns a value that an actor passes to the runtime without a tracer's proxies. */
export function untraced<T>(value: T): T {
  const tracer = observation.observer?.tracer
  return tracer === undefined ? value : tracer.unwrapped(value)
}
