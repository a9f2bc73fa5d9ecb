// Plays a simulation that draws its own faults, instead of taking them from the plan.
import { installDeterminismGuard } from './determinism-guard.ts'
import { OwnershipChecker } from './ownership-checker.ts'
import { ReplicaChecker } from './replica-checker.ts'
import type { TestCluster } from '../testing/test-cluster.ts'
import type { Plan } from './plan.ts'
import type { Outcome } from './simulation.ts'

export interface ScriptedRun {
  readonly cluster: TestCluster
  readonly flaws: string[]
  play(): Promise<void>
  end(): void
  /** Says where the run was when `play` threw. */
  describe?(): string
}

/** @param load the modules that the nodes load */
export async function playScripted(plan: Plan, load: readonly string[], run: ScriptedRun): Promise<Outcome> {
  const { cluster, flaws } = run
  await cluster.load(load)
  const ownership = new OwnershipChecker(cluster, (what) => flaws.push(what))
  cluster.onStarted = (node) => ownership.follow(node)
  const uninstall = installDeterminismGuard((what) => flaws.push(what))
  try {
    await run.play()
    flaws.push(...new ReplicaChecker().compare(cluster))
  } catch (error) {
    const stack = error instanceof Error ? String(error.stack) : String(error)
    flaws.push([stack, run.describe?.() ?? []].flat().join('\n'))
  } finally {
    run.end()
    uninstall()
  }
  flaws.push(...cluster.thrown.map((thrown) => `thrown: ${String((thrown as Error | undefined)?.stack)}`))
  const { turns, digest } = cluster.clock
  return {
    plan: { ...plan, mishaps: [] },
    flaws,
    judgements: [],
    log: [],
    digest: (digest >>> 0).toString(16),
    simulatedMs: cluster.clock.now(),
    turns,
  }
}
