// Judges an upgrade at any time, from its callers' outcomes and from the exits of its roots and nodes.
import { expired, within } from '../../../../../runtime/time/timeout.ts'
import { compareOperations, hasRootFailed } from './canary-policy.ts'
import { isTrusted } from '../../../../../runtime/cluster/state/member.ts'
import { Fault } from '../../../../../runtime/faults/fault.ts'
import { nodesMsMax } from '../../../framework/dispatch/execute.ts'
import { refAt } from '../../../../../runtime/messaging/ref.ts'
import { runRemote } from '../../../framework/dispatch/command-client.ts'
import { tallies, talliedRootsMax, talliesOf } from '../../../admin/probes/message-counts.ts'
import { CanaryOperations } from './canary-operations.ts'
import type { ShardShift } from '../../../../../runtime/cluster/placement/shard-rollout.ts'
import type { Cluster } from '../../../../cluster/cluster.ts'
import type { Exit } from '../../../../../runtime/protocol/exit.ts'
import type { CommandNode } from '../../../framework/context.ts'
import type { NodeMove } from '../../../../../runtime/cluster/placement/spread-plan.ts'
import type { RootTally } from '../../../admin/probes/message-counts.ts'
import type { OperationsVerdict } from './canary-policy.ts'

/** Maximum roots monitored. Each needs a watch, so larger plans are sampled evenly. */
const monitoredRootsMax = 10_000
/** Lookup attempts for a root that has just moved. */
const attemptsMax = 3

/** A root's node at planning time; the cluster does not track unnamed roots until they move. */
type RootLocation = Pick<NodeMove, 'path' | 'from'>

export interface Rollout {
  readonly plan: readonly NodeMove[]
  readonly shifts: readonly ShardShift[]
  /** A node that is compared with all others, whether or not anything moves to it. */
  readonly canary: string | undefined
}

export interface CanaryResult extends OperationsVerdict {
  /** Roots that restarted or exited abnormally after moving, and canary nodes that were lost. */
  readonly failing: readonly string[]
  /** The moved definitions with a success on the canary, and those without. */
  readonly tried: readonly string[]
  readonly untried: readonly string[]
}

export function hasFailed({ failing, worse, slower }: CanaryResult): boolean {
  return failing.length + worse.length + slower.length > 0
}

export class CanaryMonitor implements Disposable {
  readonly canaries: readonly string[]
  readonly #node: CommandNode
  readonly #cluster: Cluster
  readonly #roots: readonly RootLocation[]
  readonly #shifts: readonly ShardShift[]
  readonly #operations: CanaryOperations
  readonly #exits = new Map<string, Exit>()
  readonly #unwatch: (() => void)[]
  #before: ReadonlyMap<string, RootTally> = new Map()

  /** Starts watching immediately. Watches follow roots across moves. */
  constructor(node: CommandNode, cluster: Cluster, { plan, shifts, canary }: Rollout) {
    const names = (end: 'from' | 'to'): string[] => [
      ...plan.map((move) => move[end]),
      ...shifts.flatMap((shift) => shift[end].map(({ name }) => name)),
    ]
    this.canaries = [...new Set(names('to').concat(canary ?? []))]
    const others = [...cluster.facts.members()].filter(
      (one) => isTrusted(one) && !this.canaries.includes(one.name),
    )
    const old = canary === undefined ? names('from') : others.map(({ name }) => name)
    this.#operations = new CanaryOperations(node, this.canaries, old)
    this.#shifts = shifts
    this.#node = node
    this.#cluster = cluster
    const step = Math.max(1, Math.ceil(plan.length / monitoredRootsMax))
    this.#roots = plan.filter((_, index) => index % step === 0)
    this.#unwatch = this.#roots.map(({ path }) =>
      refAt(node.runtime.host, path).watch((exit) => void this.#exits.set(path, exit)),
    )
  }

  /**
   * Records the baseline.
   * @throws {Fault} `command-cancelled`
   */
  async begin(signal: AbortSignal): Promise<void> {
    this.#before = await this.#count(this.#roots, signal)
    await this.#operations.read()
  }

  /** After cancellation, a root is judged only by its exit. */
  async judge(moved: ReadonlySet<string>, signal: AbortSignal): Promise<CanaryResult> {
    const roots = this.#roots.filter(({ path }) => moved.has(path))
    const after = await this.#count(roots, signal).catch((fault: unknown) => {
      if (!signal.aborted) throw fault
      return undefined
    })
    const known = after === undefined ? roots.filter(({ path }) => this.#exits.has(path)) : roots
    const comparison = await this.#operations.read()
    const lost = this.#shifts
      .flatMap(({ to }) => to)
      .filter(({ number }) => this.#cluster.facts.member(number) === undefined)
    const nodes = new Set([...lost.map(({ name }) => name), ...this.#operations.silent])
    const failing = known.filter(({ path }) =>
      hasRootFailed(this.#before.get(path), after?.get(path), this.#exits.get(path)),
    )
    // Starting a run succeeds whatever its code does.
    const isWorkflow = (name: string): boolean =>
      this.#node.entityManager.register.get(name)?.definition.spec.retriesAsks === true
    const served = new Set(
      comparison.canary
        .filter(({ subject, name, succeeded }) => succeeded > 0 && (name === '(run)' || !isWorkflow(subject)))
        .map(({ subject }) => subject),
    )
    const moving = new Set(this.#shifts.flatMap(({ types }) => types))
    for (const { path, definition, good } of roots.flatMap((root) => this.#before.get(root.path) ?? [])) {
      moving.add(definition)
      // A supervisor is tried through its children.
      if (
        served.size > 0 &&
        !comparison.history.some(({ subject }) => subject === definition) &&
        (after?.get(path)?.good ?? 0) > good
      )
        served.add(definition)
    }
    return {
      ...compareOperations(comparison),
      failing: [...failing.map(({ path }) => path), ...Array.from(nodes, (name) => `node ${name}`)],
      tried: [...(this.#roots.length + this.#shifts.length === 0 ? served : moving.intersection(served))],
      untried: [...moving.difference(served)],
    }
  }

  [Symbol.dispose](): void {
    for (const unwatch of this.#unwatch) unwatch()
  }

  async #count(roots: readonly RootLocation[], signal: AbortSignal): Promise<Map<string, RootTally>> {
    const found = new Map<string, RootTally>()
    for (let attemptsLeft = attemptsMax; attemptsLeft > 0; attemptsLeft--) {
      const missing = roots.filter(({ path }) => !found.has(path) && !this.#exits.has(path))
      if (missing.length === 0) break
      // The root may just have moved: catch up with the council before retrying.
      if (attemptsLeft < attemptsMax)
        await new Promise((resolve) => this.#cluster.councilClient.applied.catchUp(resolve))
      const answers = await Promise.all([...this.#byMember(missing)].map((ask) => this.#ask(ask, signal)))
      for (const tally of answers.flat()) found.set(tally.path, tally)
    }
    return found
  }

  #byMember(roots: readonly RootLocation[]): Map<number, string[]> {
    const { facts } = this.#cluster
    const byMember = new Map<number, string[]>()
    for (const { path, from } of roots) {
      const member = facts.under(path)?.member ?? facts.memberByName(from)?.number ?? 0
      const paths = byMember.get(member)
      if (paths === undefined) byMember.set(member, [path])
      else paths.push(path)
    }
    return byMember
  }

  /** Returns partial results if the member times out or fails. */
  async #ask(
    [member, paths]: readonly [number, readonly string[]],
    signal: AbortSignal,
  ): Promise<RootTally[]> {
    const { clock } = this.#node.runtime.host
    const answers: RootTally[] = []
    for (let at = 0; at < paths.length; at += talliedRootsMax) {
      const rootPaths = paths.slice(at, at + talliedRootsMax)
      try {
        const answer = await within(
          clock,
          { ms: nodesMsMax, signal },
          this.#askOne(member, rootPaths, signal),
        )
        if (answer === expired) break
        answers.push(...answer)
      } catch (fault) {
        if (signal.aborted || !Fault.is(fault)) throw fault
        break
      }
    }
    return answers
  }

  async #askOne(member: number, rootPaths: readonly string[], signal: AbortSignal): Promise<RootTally[]> {
    const { coordinator } = this.#node
    if (member === this.#cluster.member || coordinator === undefined)
      return await talliesOf(this.#node, rootPaths, signal)
    // The remote node runs the same probe.
    return (await runRemote(
      { coordinator, thread: -member, name: tallies.name, input: rootPaths },
      signal,
    )) as RootTally[]
  }
}
