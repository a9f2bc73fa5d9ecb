// Supervision option types; the implementation is in supervisors/.

/** When to restart: always, after a failure or kill, or never. */
export type RestartType = 'permanent' | 'transient' | 'temporary'

/** Which siblings restart with a failed child, as in Erlang/OTP. */
export type Strategy = 'one-for-one' | 'one-for-all' | 'rest-for-one'

/** Whether a supervisor ends when its significant children have ended by themselves. */
export type AutoShutdown = 'never' | 'any-significant' | 'all-significant'

/** What a supervisor does about one failure. */
export type Directive = 'resume' | 'restart' | 'stop' | 'escalate'

/** One line of a directive table; the first that matches decides. Give `code` (exact) or `error` (a class). */
export interface DirectiveRule {
  readonly code?: string
  readonly error?: abstract new (...args: never[]) => Error
  readonly directive: Directive
}

/** How long a supervisor waits before a restart, in milliseconds; grows by `factor` until `maxMs`. */
export interface Backoff {
  /** The first delay; default 100. */
  readonly minMs: number
  /** The longest delay; default 30,000. */
  readonly maxMs: number
  /** Multiplies the delay after each failure: 1 to 100, default 2. */
  readonly factor: number
  /** Random variation in either direction, as a fraction of the delay from 0 to 1. Default 0.2. */
  readonly jitter: number
  /** After this long without a failure the next delay is `minMs` again. Default `(minMs + maxMs) / 2`. */
  readonly resetAfterMs: number
}

/** How an actor supervises its children. */
export interface SupervisionSpec {
  /** Which children restart: `one-for-one` (default), `one-for-all` or `rest-for-one`. */
  readonly strategy: Strategy
  /** Maximum restarts within `periodMs`: 0 to 1,000,000, default 3. */
  readonly intensity: number
  /** From 1 ms to one day; default 5,000. */
  readonly periodMs: number
  /** One budget for all children (`shared`, the default, after OTP), or one for `each`. */
  readonly budget: 'shared' | 'each'
  /**
   * Whether it stops when significant children end: `never` (default), `any-significant` or `all-significant`. Only a
   * child that terminates on its own, without restarting, counts.
   */
  readonly autoShutdown: AutoShutdown
  /** Up to 1,000 rules that choose what to do about a failure. The first match decides. */
  readonly directives: readonly DirectiveRule[]
}

/** How an actor is supervised. */
export interface ChildSpec {
  /** `transient` (default), `permanent` (the default of a listed child) or `temporary`. */
  readonly restart: RestartType
  /**
   * Whether it counts for `autoShutdown`; default false. A significant child cannot be permanent, and cannot be used
   * with `autoShutdown: 'never'`.
   */
  readonly significant: boolean
  /** Time allowed for a graceful stop before a kill; Infinity disables the timeout. Default 5,000. */
  readonly shutdownMs: number
  /** Delays its restarts. Off unless it is given. */
  readonly backoff?: Backoff | undefined
  /** Fallback rules after the supervisor's own. They match by code only, to be serializable. */
  readonly directives?: readonly DirectiveRule[] | undefined
  /** @internal Of a remote child: the path of its proxy, and the name of its parent's definition. */
  readonly remoteParent?: { readonly proxy: string; readonly definition: string } | undefined
}

/** A partial child spec. Omitted fields, including backoff fields, take their defaults. */
export interface ChildOptions extends Partial<Omit<ChildSpec, 'backoff'>> {
  readonly backoff?: Partial<Backoff> | undefined
}

/** The options that Troupe itself gives a root. */
export interface RespawnOptions extends ChildOptions {
  /**
   * The root replaces one that has run, so its backoffs also cover this start. For an app's `declared` root, they cover
   * all but bugs and invalid settings.
   */
  readonly hasRun?: boolean | 'declared'
}
