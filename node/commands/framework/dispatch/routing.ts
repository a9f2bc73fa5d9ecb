// Routing decisions: which threads run a command for a given input.
import type { StoredEntity } from './stored-entity.ts'
import type { Fault } from '../../../../runtime/faults/fault.ts'
import type { CommandContext, CommandNode } from '../context.ts'
import type { Sources } from './source.ts'
import type { ThreadResult } from './location.ts'

/** In the main thread alone. */
export interface InMain {
  readonly in: 'main'
}

/** In the thread that hosts the actor. */
export interface AtHome<D> {
  readonly in: 'home'
  readonly path: string
  /** Activate a passivated entity. */
  readonly wakes?: true
  /** Report a blocked thread instead of waiting for it. Only for commands without effects. */
  readonly reportsBlocked?: true
  /** Tags the result with its origin. */
  placed?(part: ThreadResult<D>): D
  /** Merges the threads' records of an actor that has stopped. */
  former?(parts: readonly ThreadResult<D>[]): D
  /** Answers for an entity that is stored but not in memory. @param former the result of `former`, if any */
  stored?(entity: StoredEntity, node: CommandNode, former: D | undefined): D
  /** Runs instead on an untrusted node if the actor is on another node, which would refuse the command. */
  fromUntrusted?(node: CommandNode, context: CommandContext): D | Promise<D>
  /** Fallback if no actor has the path. */
  otherwise?(node: CommandNode): D | undefined
}

/** In one thread. */
export interface InThread<D> {
  readonly in: 'thread'
  readonly id: number
  /** For that thread. */
  readonly input: unknown
  placed(part: ThreadResult<D>): D
  /** The fault to throw if the thread no longer exists. */
  gone(): Fault
}

/** In all threads. */
export interface InAll<D> {
  readonly in: 'all'
  /** Merges the results, which are in slot order. */
  merge(parts: readonly ThreadResult<D>[]): D
}

export type Routing<D> = InMain | AtHome<D> | InThread<D> | InAll<D>

/** Streams of all threads. */
export interface StreamsOfAll<R> {
  readonly in: 'all'
  merge(sources: Sources<R>): AsyncIterable<R>
}

export type StreamAtHome<R> = Pick<AtHome<R>, 'in' | 'path' | 'placed'>

/** Routing for a streaming command. */
export type StreamRouting<R> = InMain | StreamAtHome<R> | StreamsOfAll<R>

export const inMain: InMain = Object.freeze({ in: 'main' })

/** Routes to the actor's thread if a path is given, otherwise to all threads. */
export function homeOrAll<D>(
  path: string | undefined,
  merge: (parts: readonly ThreadResult<D>[]) => D,
): Routing<D> {
  return path === undefined ? { in: 'all', merge } : { in: 'home', path, placed: (part) => merge([part]) }
}
