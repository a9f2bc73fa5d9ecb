// Types that describe an admin command independently of its front end (console, HTTP or inspector).
import type { Node } from '../node.ts'
import type { Across, StreamAcross } from './across.ts'
import type { Ground } from './ground.ts'
import type { AnyParameter, Parameters } from './parameter.ts'
import type { AnyWhere, InMain, StreamWhere, Where } from './where.ts'

/** `low` reads a few actors · `medium` scans or streams · `high` changes state */
export type Risk = 'low' | 'medium' | 'high'

/**
 * The required role: `view` reads, `trace` traces messages, `operate` controls actors, `admin` reconfigures the
 * node.
 */
export type Role = 'view' | 'trace' | 'operate' | 'admin'

/** Command metadata other than the parameters. */
export interface Headline {
  readonly name: string
  /** One imperative sentence. */
  readonly summary: string
  /** Further help text. */
  readonly details?: string
  readonly risk: Risk
  readonly role: Role
  /** Whole lines, at least one. */
  readonly examples: readonly string[]
}

/** Metadata and the parameters for input `I`. */
export interface Signature<I> extends Headline {
  readonly parameters: Parameters<I>
}

/** A type-erased signature. */
export interface AnySignature extends Headline {
  readonly parameters: Readonly<Record<string, AnyParameter>>
}

export interface VerbContext {
  /** Aborted when the caller cancels. */
  readonly signal: AbortSignal
  /** Receives progress updates. */
  readonly progress?: ((done: number, all: number) => void) | undefined
  /** The request came from another node and must not be forwarded. */
  readonly isFar?: boolean
}

/** Cluster routing other than by an actor's home. */
export interface Reach<I, A> {
  /** Enables fan-out through the `node` parameter. */
  readonly across?: A
  /** For a main-thread command: the actor whose node should run it. */
  subject?(input: I): string | undefined
}

/** A command with one JSON-serializable result. It never prints. */
export interface Verb<I, D> extends Signature<I>, Reach<I, Across<I, D>> {
  readonly answers: 'once'
  /** Not called on a node without threads. */
  where(input: I): Where<D>
  run(ground: Ground, input: I, context: VerbContext): D | Promise<D>
}

/** A single-result command that runs in the main thread with access to the whole node. */
export interface MainVerb<I, D> extends Signature<I>, Reach<I, Across<I, D>> {
  readonly answers: 'once'
  where(input: I): InMain
  run(node: Node, input: I, context: VerbContext): D | Promise<D>
}

/** A command that streams records until it reaches a limit or is cancelled. */
export interface StreamingVerb<I, R> extends Signature<I>, Reach<I, StreamAcross<I, R>> {
  readonly answers: 'stream'
  /** Not called on a node without threads. */
  where(input: I): StreamWhere<R>
  /**
   * Starts immediately. The caller must iterate the result, or its resources leak.
   * @throws {Fault} if the stream cannot start
   */
  run(ground: Ground, input: I, context: VerbContext): AsyncIterable<R>
}

/** A type-erased command. Its input must come from `inputOf`. */
export interface AnyVerb extends AnySignature {
  readonly answers: 'once' | 'stream'
  readonly across?: unknown
  where(input: never): AnyWhere
  subject?(input: never): string | undefined
  run(node: Node, input: never, context: VerbContext): unknown
}
