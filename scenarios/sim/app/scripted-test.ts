// Runs an app's test on the simulated cluster of a scenario, whose script injects the faults.
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { failureOf, workloadOvertimeMs } from '../../testing/app/app-test.ts'
import { problemsOf, unexpected, watchTransactions } from '../../testing/app/node-work.ts'
import { installDeterminismGuard } from '../determinism-guard.ts'
import { generatePlan } from '../plan.ts'
import { RunRecorder } from '../run-recorder.ts'
import { surroundingsOf } from './surroundings.ts'
import type { Node } from '../../../node/node.ts'
import type { AppTest } from '../../testing/app/app-test.ts'
import type { TestCluster } from '../../testing/test-cluster.ts'
import type { Arena } from '../workloads/story.ts'
import type { Surroundings } from './surroundings.ts'

/** Open it before the nodes start and dispose it after they stop: in between, the app cannot reach the network. */
export class ScriptedTest implements Disposable {
  readonly #options: AppTest['options']
  readonly #arena: Arena
  readonly #surroundings: Surroundings<AppTest['app']>
  readonly #problems = new Set<string>()
  readonly #uninstall: () => void

  constructor({ options }: AppTest, cluster: TestCluster, nodes: readonly string[], seed: number) {
    const { clock } = cluster
    const flaw = (what: string): void => void this.#problems.add(what)
    this.#options = options
    this.#arena = {
      cluster,
      plan: generatePlan(seed, { nodes, kinds: [] }),
      recorder: new RunRecorder(() => clock.now()),
      random: seededRandom(`story ${seed}`),
      get able() {
        return cluster.running.filter((one) => one.clock.life === 'running')
      },
      isCalm: true,
      troubles: [],
      faults: { underWay: [], begin: () => undefined, kill: () => undefined },
      start: () => Promise.reject(new Error('A scripted test has one node')),
      sleep: (ms) => new Promise((resolve) => void clock.alarm(clock.now() + ms, resolve)),
      ref: (path) => refAt(cluster.node('stage').node.runtime.host, path),
      flaw,
    }
    this.#surroundings = surroundingsOf(this.#arena, options.allowStuck)
    this.#uninstall = installDeterminismGuard(flaw, this.#surroundings.substitutes)
  }

  /** Resolves once a starting actor waits for a service that `setup` has yet to declare. */
  get startBlocked(): Promise<void> | undefined {
    const { declarations } = this.#surroundings
    return declarations.areComplete ? undefined : declarations.blocked
  }

  /** Call for each process that starts. */
  watch(node: Node): void {
    watchTransactions(node, (problem) => this.#arena.flaw(problem))
  }

  /** Returns what went wrong. */
  async run(node: Node, disrupt: () => Promise<unknown>): Promise<string[]> {
    const options = this.#options
    const { simulation, skipper, users } = this.#surroundings
    const state = await options.setup?.({ ...simulation, node })
    this.#surroundings.declarations.complete()
    await this.#arena.cluster.appsStarted()
    const working = failureOf('workload', () => options.workload({ ...simulation, state }))
    await disrupt()
    const late = skipper
      .sleepBesideSkips(workloadOvertimeMs)
      .then(() => `the workload has not ended; unanswered: ${users.unanswered.join(', ')}`)
    let failure = await Promise.race([working, late])
    await skipper.rest()
    const found = await Promise.all(this.#arena.cluster.running.map((one) => problemsOf(one.node)))
    failure ??= await failureOf('check', () => options.check?.({ ...simulation, node, state }))
    return [
      ...this.#problems,
      ...unexpected(found.flat(), options.allowStuck),
      ...(failure === undefined ? [] : [failure]),
    ]
  }

  [Symbol.dispose](): void {
    this.#surroundings.users[Symbol.dispose]()
    this.#uninstall()
  }
}
