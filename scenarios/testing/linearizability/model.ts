// The model and operation types for linearizability checks.

/** A sequential specification. Each key has its own state, initially `start`. */
export interface LinearModel<State, Call, Reply> {
  readonly start: State
  /**
   * Returns the next state, or undefined if the reply is impossible. Without a reply (unknown outcome), assumes
   * that the call took effect.
   */
  readonly step: (state: State, call: Call, reply: Reply | undefined) => State | undefined
  /** Whether the call and reply are read-only in every state; used to prune the search. */
  readonly isLook: (call: Call, reply: Reply | undefined) => boolean
  /** A string that uniquely identifies the state. */
  readonly nameOf: (state: State) => string
}

/** One client call. Times come from one clock or sequence; ties count as concurrent. */
export interface Operation<Call, Reply> {
  readonly client: string
  readonly key: string
  readonly call: Call
  readonly invoked: number
  /**
   * `ok`: completed with a reply. `fail`: had no effect. `info`: may take effect at any time after invocation, or
   * never.
   */
  readonly outcome: 'ok' | 'fail' | 'info'
  /** Only for `ok`. */
  readonly reply?: Reply
  /** Only for `ok`. */
  readonly returned?: number
}
