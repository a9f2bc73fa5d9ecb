// Defines actors against a declared protocol, which may be recursive and is used to check self-sends.
import { defineActor } from './definition.ts'
import type { HandlerSignal } from '../contracts/cancel-signal.ts'
import type {
  ActorSpec,
  Definition,
  ProtocolShape,
  Recovered,
  Ref,
  Self,
  TimerOptions,
  WithOptions,
} from './actor.ts'
import type { ReplyId, Subscription, TaskDone, TaskFailed } from './handler-api.ts'
import type { Exit } from '../protocol/exit.ts'

/** The messages of `P` that accept the payload `T`. */
type Accepting<P, T> = { [K in keyof P & string]: P[K] extends (payload: T) => unknown ? K : never }[keyof P &
  string]

/** A `Self` whose ref, timers, tasks and `become` are checked against the protocol `P` and the behaviour names `N`. */
export interface TypedSelf<
  P extends ProtocolShape<P>,
  S = unknown,
  N extends string = never,
  E = unknown,
  R = unknown,
> extends Omit<Self<S, E, R>, 'ref' | 'after' | 'every' | 'become' | 'behaviour' | 'task' | 'subscribe'> {
  readonly ref: Ref<P>
  readonly behaviour: N | 'on'
  become(behaviour?: N | 'on'): void
  after<K extends keyof P & string>(
    delayMs: number,
    name: K,
    ...rest: WithOptions<Parameters<P[K]>, TimerOptions>
  ): void
  every<K extends keyof P & string>(
    periodMs: number,
    name: K,
    ...rest: WithOptions<Parameters<P[K]>, TimerOptions>
  ): void
  task<T, C = undefined>(
    run: (signal: HandlerSignal) => T,
    options?: {
      readonly key?: string
      readonly context?: C
      readonly done?: NoInfer<Accepting<P, TaskDone<Awaited<T>, C>>>
      readonly failed?: NoInfer<Accepting<P, TaskFailed<C>>>
    },
  ): string
  subscribe(subscription: Subscription, name: keyof P & string): Promise<void>
}

type HandlerResult<T> = T | ReplyId<T> | Promise<T | ReplyId<T>>

/** The handler table that implements `P`, with `self` of type `C`. */
export type HandlersOf<P extends ProtocolShape<P>, C = never> = {
  [K in keyof P]: (self: C, ...payload: Parameters<P[K]>) => HandlerResult<ReturnType<P[K]>>
}

/** Without further behaviours, `on` must handle every message. */
interface TypedParts<P extends ProtocolShape<P>, N extends string, C> {
  readonly on: [N] extends [never] ? HandlersOf<P, C> : Partial<HandlersOf<P, C>>
  readonly behaviours?: Readonly<Record<N, Partial<HandlersOf<P, C>>>>
  started?(self: C): void | Promise<void>
  recovered?(self: C, recovered: Recovered): void | Promise<void>
  stopping?(self: C, exit: Exit): void | Promise<void>
  down?(self: C, ref: Ref, exit: Exit): void | Promise<void>
}

export type DefineTypedActor<P extends ProtocolShape<P>, N extends string> = <
  A extends unknown[] = [],
  S = unknown,
  E = {},
  R = unknown,
  F = unknown,
  Name extends string = string,
  V = unknown,
>(
  name: Name,
  spec: Omit<ActorSpec<A, S, P, unknown, E, R, F, V>, keyof TypedParts<P, N, never>> &
    TypedParts<P, N, TypedSelf<P, S, N, E, R>>,
) => Definition<A, S, HandlersOf<P>, unknown, F, Name, V, E>

/**
 * Returns `defineActor` for a declared protocol `P` and behaviour names `N`. The second call lets TypeScript infer the
 * remaining types.
 * @example
 * interface Player { hit(from: Ref<Player>): void }
 * const player = defineTypedActor<Player>()('player', { on: { hit: (self, from) => from.tell('hit', self.ref) } })
 */
export function defineTypedActor<P extends ProtocolShape<P>, N extends string = never>(): DefineTypedActor<
  P,
  N
> {
  // Only the types differ.
  return defineActor as never
}
