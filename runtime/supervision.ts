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
  readonly minMs: number
  readonly maxMs: number
  readonly factor: number
  /** Random variation in either direction, as a fraction of the delay from 0 to 1. */
  readonly jitter: number
  /** After this long without a failure the next delay is `minMs` again. */
  readonly resetAfterMs: number
}

/** How an actor supervises its children. */
export interface SupervisionSpec {
  readonly strategy: Strategy
  /** Maximum restarts within `periodMs`. */
  readonly intensity: number
  readonly periodMs: number
  /** One budget for all children, after OTP, or one for each. */
  readonly budget: 'shared' | 'each'
  readonly autoShutdown: AutoShutdown
  readonly directives: readonly DirectiveRule[]
}

/** How an actor is supervised. */
export interface ChildSpec {
  readonly restart: RestartType
  readonly significant: boolean
  /** Time allowed for a graceful stop before a kill; Infinity disables the timeout. */
  readonly shutdownMs: number
  readonly backoff?: Backoff | undefined
  /** Fallback rules after the supervisor's own. They match by code only, to be serializable. */
  readonly directives?: readonly DirectiveRule[] | undefined
}

/** A partial child spec. Omitted fields, including backoff fields, take their defaults. */
export interface ChildOptions extends Partial<Omit<ChildSpec, 'backoff'>> {
  readonly backoff?: Partial<Backoff> | undefined
}
