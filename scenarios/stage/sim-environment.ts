// Runs a scenario in one process, with a virtual clock, an in-memory network and a seed.
import { cancelledFault } from '../../runtime/time/timeout.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { identityStub } from '../testing/app/app-test.ts'
import { TestCluster } from '../testing/test-cluster.ts'
import { installDeterminismGuard } from '../sim/determinism-guard.ts'
import { noConnections } from '../sim/substitutes/no-connections.ts'
import { simulatedFaults } from './simulated-faults.ts'
import type { CancelSignal } from '../../runtime/contracts/cancel-signal.ts'
import type { ClusterNode, ClusterNodeOptions } from '../testing/test-cluster.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { ScriptedTest } from '../sim/app/scripted-test.ts'
import type { Node } from '../../node/node.ts'
import type { Kinds, Environment, EnvironmentOptions, FaultOrder } from './environment.ts'

export class SimEnvironment implements Environment {
  readonly names: readonly string[]
  readonly #cluster: TestCluster
  readonly #options: ClusterNodeOptions
  readonly #kinds: Kinds
  readonly #signal: CancelSignal
  #test: ScriptedTest | undefined
  readonly #guards = new DisposableStack()
  /** The calls that the guard has refused. */
  readonly #refused: string[] = []
  #own: ClusterNode | undefined
  readonly #heals: (() => void)[] = []

  private constructor({ seed, count, kinds, threads, load, config = {}, signal, test }: EnvironmentOptions) {
    this.#cluster = new TestCluster({ seed })
    this.#options = {
      load,
      config,
      threads,
      apps: test === undefined ? [] : [identityStub, test.app],
    }
    this.#kinds = kinds
    this.#signal = signal
    this.names = Array.from({ length: count }, (_, index) => `n${index + 1}`)
  }

  static async open(options: EnvironmentOptions): Promise<SimEnvironment> {
    const environment = new SimEnvironment(options)
    try {
      await environment.#open(options)
    } catch (fault) {
      environment.#guards.dispose()
      throw fault
    }
    return environment
  }

  async #open({ test, load, seed }: EnvironmentOptions): Promise<void> {
    const cluster = this.#cluster
    if (test !== undefined) {
      const scripted = await import('../sim/app/scripted-test.ts')
      await cluster.load(load)
      this.#test = this.#guards.use(new scripted.ScriptedTest(test, cluster, ['stage', ...this.names], seed))
    } else {
      await cluster.load(load)
      this.#guards.defer(installDeterminismGuard((what) => void this.#refused.push(what), noConnections))
    }
    this.#own = await cluster.start('stage', { ...this.#options, startBlocked: this.#test?.startBlocked })
    for (const name of this.names) await cluster.start(name, this.#optionsOf(name))
    await cluster.until(() => cluster.running.every(({ cluster: own }) => own.mayAct))
    for (const { node } of cluster.running) this.#test?.watch(node)
  }

  get node(): Node {
    return (this.#own ?? this.#cluster.node('stage')).node
  }

  get clock(): Clock {
    return this.#cluster.clock
  }

  /** Advances the clock from alarm to alarm until the work completes. */
  async through<T>(work: Promise<T>): Promise<T> {
    const { clock } = this.#cluster
    let isOver = false
    const over = work.finally(() => (isOver = true))
    over.catch(() => undefined)
    await clock.settle()
    while (!isOver && !this.#signal.aborted) await clock.advance(Math.max(0, clock.nextAlarmMs - clock.now()))
    if (!isOver) throw cancelledFault()
    const [refused] = this.#refused
    if (refused !== undefined)
      throw new Fault('simulation-left', `Cannot open a real connection in the mode sim: ${refused}`, {
        hint: 'Use --mode local.',
      })
    const [thrown] = this.#cluster.thrown
    if (thrown !== undefined)
      throw Fault.wrap(thrown, 'command-failed', 'Cannot continue the scenario: uncaught exception on a node')
    return await over
  }

  testApp(disrupt: () => Promise<unknown>): Promise<string[]> | undefined {
    return this.#test?.run(this.node, disrupt)
  }

  async inject(order: FaultOrder): Promise<(() => Promise<unknown>) | undefined> {
    return await simulatedFaults[order.name]?.(this, order)
  }

  kill(name: string): void {
    this.#cluster.kill(name)
  }

  async stop(name: string): Promise<void> {
    await this.#cluster.node(name).node.stop()
    this.#cluster.kill(name)
  }

  async start(name: string): Promise<void> {
    const { node } = await this.#cluster.begin(name, this.#optionsOf(name))
    this.#test?.watch(node)
  }

  #optionsOf(name: string): ClusterNodeOptions {
    return { ...this.#options, kind: this.#kinds[name] ?? 'trusted', startBlocked: this.#test?.startBlocked }
  }

  freeze(name: string): void {
    if (this.#isRunning(name)) this.#cluster.freeze(name)
  }

  thaw(name: string): void {
    if (this.#isRunning(name)) this.#cluster.thaw(name)
  }

  /** A script may kill a node during a stall or a slowdown. */
  #isRunning(name: string): boolean {
    return this.#cluster.running.some((node) => node.name === name)
  }

  cut(names: readonly string[]): void {
    this.heal()
    this.#heals.push(this.#cluster.cutOff(names))
  }

  cutLink(one: string, other: string): void {
    this.#heals.push(this.#cluster.cutOff([one], 'drop', [other]))
  }

  heal(): void {
    for (const heal of this.#heals.splice(0)) heal()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    using _ = this.#guards
    this.heal()
    await this.#cluster[Symbol.asyncDispose]()
  }
}
