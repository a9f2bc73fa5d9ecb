// Lets a simulation see what actors do, while it replays a failed seed. Without an observer, each place costs one check.
import type { AskOptions, TellOptions } from './actor.ts'
import type { Body } from './durable/transaction/coordinator.ts'
import type { TaskOptions } from './handler-api.ts'
import type { LocalRef } from './messaging/ref.ts'
import type { TimerMessage, TimerSchedule } from './scheduling/actor-timer.ts'
import type { ActorSelf } from './self.ts'

export interface ObservedTimer extends TimerMessage, TimerSchedule {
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
  told(to: LocalRef, name: string, payload: unknown, options: TellOptions | undefined): void
  asked(to: LocalRef, name: string, payload: unknown, call: ObservedAsk): void
  timerStarted(self: ActorSelf, timer: ObservedTimer): void
  cancelled(self: ActorSelf, key: string): void
  stashed(self: ActorSelf): void
  usedTransient(self: ActorSelf, value: unknown, isAssigned: boolean): void
  /** Calls `start` with a function that runs `run`, and returns its result, the task's key. */
  task(self: ActorSelf, run: TaskBody, options: TaskOptions, start: (run: TaskBody) => string): string
  /** @returns the function to run in place of `body` */
  transaction(body: Body): Body
  /** Present in the replay that finds the line of each assignment. */
  readonly tracer: StateTracer | undefined
}

/** Hands the handlers proxies of their state. */
export interface StateTracer {
  proxied(self: ActorSelf, state: unknown): unknown
  replaced(self: ActorSelf): void
  persisting<T>(self: ActorSelf, persist: () => T): T
  /** Replaces the proxies in a value by their objects, in place. */
  unwrapped<T>(value: T): T
}

export const observation: { observer: Observer | undefined } = { observer: undefined }

/** Returns a value that an actor passes to the runtime without a tracer's proxies. */
export function untraced<T>(value: T): T {
  const tracer = observation.observer?.tracer
  return tracer === undefined ? value : tracer.unwrapped(value)
}
