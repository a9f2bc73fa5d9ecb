// `defineEntity`: a durable actor definition whose messages are all or nothing.
import { copyData } from '../base/copy-data.ts'
import { ActorDefinition, refuse } from './definition.ts'
import { admitAll } from './connections.ts'
import type { StandardSchemaV1 } from '@standard-schema/spec'
import type { ConnectionOptions, RoomSelf } from './connections.ts'
import type { ActorSpec, Definition, EventOf, Recovered, Self, Viewer } from './actor.ts'

/** A value whose members cannot be changed, at any depth. */
export type Immutable<T> = unknown extends T
  ? T
  : T extends string | number | bigint | Date | Uint8Array | Error | { tell(...args: never): unknown }
    ? T
    : T extends ReadonlyMap<infer K, infer V>
      ? ReadonlyMap<K, Immutable<V>>
      : T extends ReadonlySet<infer V>
        ? ReadonlySet<Immutable<V>>
        : { readonly [K in keyof T]: Immutable<T[K]> }

/** What an actor can do and an entity cannot, because it could not be undone or is not needed. */
type ActorOnly =
  | 'save'
  | 'committed'
  | 'spawn'
  | 'become'
  | 'behaviour'
  | 'stash'
  | 'unstash'
  | 'watch'
  | 'unwatch'

/** The context of an entity's handlers. With `events`, only they change the state. */
export type EntitySelf<S = unknown, E = {}, R = unknown, T = unknown> = RoomSelf<T> &
  Omit<Self<S, E, R>, 'state' | 'persist' | 'persistAll' | 'forget' | ActorOnly> & {
    /** Applies an event at once. It is stored with the rest of the message, when the handler returns. */
    persist(...event: EventOf<E>): void
    persistAll(events: readonly EventOf<E>[]): void
    /** Deletes the entity's state, history and durable timers when the handler returns. */
    forget(): void
    /** A new UUID, which nobody outside the service can compute. Each attempt of a stored or keyed message gets the same ones. */
    uuid(): string
  } & ([keyof E] extends [never] ? { state: S } : { readonly state: Immutable<S> })

const actorOnlyParts = ['behaviours', 'down', 'stopping'] as const

export interface EntitySpec<A extends unknown[], S, H, E, R, F, V, T = unknown> extends Omit<
  ActorSpec<A, S, H, unknown, E, R, F, V>,
  | (typeof actorOnlyParts)[number]
  | 'durable'
  | 'events'
  | 'outputGate'
  | 'started'
  | 'recovered'
  | 'view'
  | 'connections'
  | 'transient'
  | 'reopensOnUndo'
  | 'creates'
  | 'recreates'
> {
  /** Each changes the state in place and returns nothing, or returns the new state. */
  readonly events?: { [K in keyof E]: (state: S, payload: E[K]) => NoInfer<S> | void }
  /**
   * Tells the entity of its clients, through the handlers `connected(self, connection)`, which may refuse one with a
   * Fault, and `disconnected(self, { connection, reason })`. `{}` takes the defaults.
   */
  readonly connections?: ConnectionOptions
  /** Builds `self.transient` at each activation. Declare it before the handlers and the view. */
  transient?(state: NoInfer<S>): T
  /** What a watching client sees. It must depend only on its arguments, and change none of them. */
  view?(state: NoInfer<S>, viewer: Viewer, transient: NoInfer<T>): V
  /** Resources that mirror the state. They are opened again when a message that has used `self.resources` is undone. */
  readonly reopensOnUndo?: readonly string[]
  /** The messages that create an entity. Until one has succeeded, and after `forget`, others fail with `entity-unknown`. */
  readonly creates?: readonly string[]
  /** The messages of `creates` that may also reach an entity that exists. The others then fail with `entity-exists`. */
  readonly recreates?: readonly string[]
  /** Runs at each activation, all or nothing like a message. */
  started?(self: EntitySelf<S, E, R, T>): void | Promise<void>
  /** Runs before `started`. */
  recovered?(self: EntitySelf<S, E, R, T>, recovered: Recovered): void | Promise<void>
}

/**
 * Defines a durable entity. A handler's state change, reply, idempotency key, reliable messages and durable timers are
 * stored as one record when it returns, and nothing leaves the entity before that. A throw undoes them all.
 * @throws {Fault} `definition-invalid`
 * @example
 * const account = defineEntity('account', {
 *   state: () => ({ balance: 0 }),
 *   on: { deposit: (self, amount: number) => (self.state.balance += amount) },
 * })
 */
export function defineEntity<
  A extends unknown[] = [key: string],
  S = unknown,
  E = {},
  H = unknown,
  R = unknown,
  F = unknown,
  N extends string = string,
  V = unknown,
  T = unknown,
  P = unknown,
>(
  name: N,
  spec: EntitySpec<A, S, H, E, R, F, V, T> & {
    // oxlint-disable-next-line typescript/no-explicit-any -- `unknown` makes a handler that names its own entity circular, and `void` becomes the type of a new promise
    readonly on: Record<string, (self: EntitySelf<S, E, R, T>, payload: never) => any>
    readonly accepts?: P & NoInfer<HandlerForEachSchema<P, H>>
  },
): Definition<
  A,
  S,
  H,
  unknown,
  F,
  N,
  V,
  E,
  { [K in keyof P]: P[K] extends StandardSchemaV1<infer I, infer O> ? [input: I, output: O] : unknown }
> {
  const given = { ...spec } as unknown as ActorDefinition['spec']
  for (const part of actorOnlyParts)
    if (given[part] !== undefined) refuse(name, `an entity cannot have ${part}; use defineActor`)
  const durable = {
    ...given,
    ...(given.events === undefined && { durable: 'state' as const }),
    ...connectionHooks(given),
  }
  const { on, readOnly } = new ActorDefinition(name, durable, true)
  // The items of a stream leave before its handler returns, so it cannot make changes.
  const streams = [...on.handlers].filter(([, { isGenerator }]) => isGenerator).map(([message]) => message)
  // Entities must not share the objects of a module's defaults. An index is rebuilt when the factory's text changes.
  const state = Object.assign((...args: unknown[]) => copyData(given.state?.(...args)), {
    toString: () => String(Reflect.get(given, 'state')),
  })
  return new ActorDefinition(name, { ...durable, state, readOnly: [...readOnly, ...streams] }, true) as never
}

/** With `connections`, both hooks exist, and no client can send them. */
function connectionHooks({ connections, on, internal = [] }: ActorDefinition['spec']): object {
  if (connections === undefined || (internal !== true && !Array.isArray(internal))) return {}
  return {
    on: { connected: admitAll, disconnected() {}, ...(on as object) },
    internal: internal === true || [...(internal as string[]), 'connected', 'disconnected'],
  }
}

/** Both forms point at a misspelled schema. The second has no condition, so it can be decided for generic handlers. */
type HandlerForEachSchema<P, H> =
  | {
      readonly [K in Exclude<keyof P, keyof H>]?: unknown extends H
        ? unknown
        : string extends K
          ? unknown
          : never
    }
  | { readonly [K in keyof P]?: Record<keyof H, unknown>[K & keyof H] }
