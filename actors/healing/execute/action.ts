// The interface of built-in and user-defined actions.
import { Fault } from 'troupe'
import type { AppContext, Node } from 'troupe'
import type { Config, Risk } from '../config.ts'
import type { Analysis, Args, Finding } from '../finding.ts'
import type { StoreClient } from '../knowledge/store-client.ts'
import type { NodeProvider } from '../providers/provider.ts'

export interface ActionContext<A = Args, B = unknown> {
  readonly args: A
  readonly finding: Finding
  readonly node: Node
  /** The same on every node and after a failover; use it as an idempotency key. */
  readonly id: string
  /** What `prepare` returned. */
  readonly before: B
  /** Whether an earlier call was interrupted. */
  readonly isResumed: boolean
  /** Aborts at the timeout, when healing is switched off and when the node stops. */
  readonly signal: AbortSignal
}

export interface Suggestion<A = Args> {
  readonly args: A
  /** Replaces the action's risk in this case. */
  readonly risk?: Risk
  /** The line that the application lacks for the action to be automatic. With one, the risk is high. */
  readonly declaration?: string | undefined
}

/** `A` is its arguments and `B` the result of `prepare`; both are stored as JSON. It runs on a main thread. */
export interface Action<A = Args, B = unknown> {
  readonly name: string
  /** A high risk needs a vote. */
  readonly risk: Risk
  /** From 0 to 1; default 0.3. */
  readonly cost?: number
  /** Default 60,000. */
  readonly timeoutMs?: number
  /** `run` and `undo` are called again after an interruption. Otherwise each is called at most once. */
  readonly isIdempotent?: boolean
  /** Discards state or running work. Unless an operator requests it or its suggestion sets a risk, it needs a vote. */
  readonly isDestructive?: boolean
  /** Is undone if the symptom has a throughput and that does not rise by a quarter. */
  readonly raisesThroughput?: boolean
  /** Further samples that it gets to take effect; default 0. */
  readonly settleSamples?: number
  /** Runs on the node of the finding instead of the loop's node. */
  readonly isLocal?: boolean
  /** Only one exclusive action runs at a time. */
  readonly isExclusive?: boolean
  /** Is undone only if it did harm, not if it was merely too little. */
  readonly isCumulative?: boolean
  /** May run again with the same arguments, after the cooldown, if it was too little. */
  readonly isRepeatable?: boolean
  /** Validates the arguments from a rule or a command. */
  parse?(args: Args): A
  describe?(args: A): string
  /** Offers the action for a finding. Rules, checks and sensors can also name it. */
  suggest?(finding: Finding, analysis: Analysis): Suggestion<A> | undefined
  /** Reads what `undo` needs. It must change nothing. */
  prepare?(context: Omit<ActionContext<A>, 'before'>): B | Promise<B>
  /** It may return `{ note }`, a text for the incident's timeline and alerts. */
  run(context: ActionContext<A, B>): unknown
  /** Also called when `run` has failed part of the way. */
  undo?(context: ActionContext<A, B>): unknown
}

/** What planning needs to know about an action. Unlike the action, it can be sent to a worker. */
export interface ActionTraits {
  readonly canUndo: boolean
  readonly settleSamples: number
  readonly raisesThroughput: boolean
  readonly isCumulative: boolean
  readonly isRepeatable: boolean
}

export function traitsOf(actions: ReadonlyMap<string, Action>): Map<string, ActionTraits> {
  const traits = new Map<string, ActionTraits>()
  for (const [name, action] of actions) {
    const { settleSamples = 0, raisesThroughput = false, isCumulative = false, isRepeatable = false } = action
    const canUndo = action.undo !== undefined
    traits.set(name, { canUndo, settleSamples, raisesThroughput, isCumulative, isRepeatable })
  }
  return traits
}

/** What the built-in actions use. */
export interface Loop {
  readonly app: AppContext<Config>
  readonly store: StoreClient
  readonly trustedNodes: readonly string[]
  statusOf(node: string): string | undefined
  analysis(): Promise<Analysis | undefined>
  findProvider(): Promise<NodeProvider>
  addAction<A extends object, B>(action: Action<A, B>): void
}

export function actionFailed(problem: string): Fault {
  return new Fault('action-failed', problem, { hint: 'See the timeline in "healing incident".' })
}
