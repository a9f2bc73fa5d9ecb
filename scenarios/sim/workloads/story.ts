// A story is a simulation workload together with its final checks.
import type { InjectedFault, InjectedFaultKind } from '../injected-fault.ts'
import type {
  ClusterNode,
  ClusterNodeOptions,
  TestCluster,
  TestClusterOptions,
} from '../../testing/test-cluster.ts'
import type { LocalRef } from '../../../runtime/messaging/ref.ts'
import type { Substitutes } from '../determinism-guard.ts'
import type { Journal } from '../../../runtime/contracts/journal.ts'
import type { Plan } from '../plan.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { RunRecorder } from '../run-recorder.ts'

/** The context passed to a story. */
export interface Arena {
  readonly plan: Plan
  /** `cluster.node(name)` is a `ClusterNode`. The plan decides which nodes fail, and when. */
  readonly cluster: TestCluster
  readonly recorder: RunRecorder
  /** The story's own seeded random source. */
  readonly random: Random
  /** Nodes that are running and not frozen. Each has its `name`, and its `Node` as `node`. */
  readonly able: readonly ClusterNode[]
  /** True once fault injection has ended; `play` should then return. */
  readonly isCalm: boolean
  /** The faults outside the cluster that are under way. @internal */
  readonly troubles: readonly InjectedFaultKind[]
  /** `begin` adds faults to those of the plan, at times that count from now. @internal */
  readonly faults: {
    readonly underWay: readonly InjectedFault[]
    begin(faults: readonly InjectedFault[]): void
    kill(name: string): (() => void) | undefined
  }
  /** Starts a node, for a story that has `members`. @internal */
  start(name: string): Promise<void>
  sleep(ms: number): Promise<void>
  /** A ref obtained from a random active node. @throws {Fault} `node-lost` if no node is running */
  ref(path: string): LocalRef
  /** Reports a violation. */
  flaw(what: string): void
  /** Reports a violation that no app can cause. Where it is absent, use `flaw`. @internal */
  brokenGuarantee?(what: string): void
}

export interface Story {
  /** Actor modules. */
  readonly load: readonly string[]
  /** Modules for nodes upgraded during the run. Default: `load`. */
  readonly newer?: readonly string[]
  /** Extra milliseconds allowed for an ask to a moving actor, for busy workloads. Default 0. */
  readonly patienceMs?: number
  /** How long `play` and `check` may each go on after the faults. @internal */
  readonly overtimeMs?: number
  /** The nodes that now belong to the cluster, if the story changes them. It then restarts them itself. @internal */
  readonly members?: readonly string[]
  /** The database that the nodes share, instead of having journals. @internal */
  readonly store?: TestClusterOptions['store']
  /** @internal */
  nodeOptions?(isUpgraded: boolean): ClusterNodeOptions
  /** Called before any node starts. Without it, nondeterministic calls are refused. @internal */
  substitutes?(arena: Arena): Substitutes
  /** Called with the journal of each process. @internal */
  recorded?(node: string, journal: Journal): Journal
  /** Called on each node start and restart. */
  prepare?(node: ClusterNode): void
  /** Runs before fault injection. */
  begin?(arena: Arena): Promise<void>
  /** Runs during fault injection. */
  play(arena: Arena): Promise<void>
  /**
   * Runs while one node has a lasting fault, and writes to every durable actor through the `healthy` nodes.
   * @returns those that accepted no write before `untilMs` on the cluster's clock
   */
  probe?(arena: Arena, healthy: readonly ClusterNode[], untilMs: number): Promise<readonly string[]>
  /** Runs after recovery. An exception counts as a violation. */
  check?(arena: Arena): Promise<void>
}
