// Runs a scenario with `faults` on the chaos harness's testbed. The script's node runs in this process, as one more host.
import { join } from 'node:path'
import { startNode } from '../../node/start-node.ts'
import { SystemClock } from '../../node/platform/system/system-clock.ts'
import { unlessAborted } from '../../runtime/time/timeout.ts'
import { RealAppTest } from '../chaos/app/real-app-test.ts'
import { faultNamed } from '../chaos/faults/catalogue.ts'
import { Loopback } from '../chaos/hosts/loopback.ts'
import { Namespaces } from '../chaos/hosts/namespaces.ts'
import { RunDatabase } from '../chaos/hosts/run-database.ts'
import { ChaosCluster } from '../chaos/members/chaos-cluster.ts'
import { joinRun, runPassphrase } from '../chaos/members/run-trust.ts'
import { unavailableOf } from '../chaos/run-config.ts'
import { faultImpossible } from './environment.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Node } from '../../node/node.ts'
import type { NodeOptions } from '../../node/node-options.ts'
import type { Undo } from '../chaos/faults/chaos-fault.ts'
import type { Environment, EnvironmentOptions, FaultOrder } from './environment.ts'

interface Parts {
  readonly node: Node
  readonly cluster: ChaosCluster
  readonly test: RealAppTest | undefined
  readonly resources: AsyncDisposableStack
}

export class TestbedEnvironment implements Environment {
  readonly clock: Clock = new SystemClock()
  readonly #options: EnvironmentOptions
  readonly #parts: Parts

  private constructor(options: EnvironmentOptions, parts: Parts) {
    this.#options = options
    this.#parts = parts
  }

  /** @throws {Fault} `act-impossible` before any node starts, if this machine cannot inject one of the faults */
  static async open(options: EnvironmentOptions): Promise<TestbedEnvironment> {
    const { count, threads, store, faults: names = [] } = options
    const faults = names.flatMap((name) => faultNamed(name) ?? [])
    const [lack] = await unavailableOf(faults, { nodes: count, threads }, false, store !== undefined)
    if (lack !== undefined) throw faultImpossible('local', lack.fault, lack.why)
    await using resources = new AsyncDisposableStack()
    const database = resources.use(store === undefined ? undefined : new RunDatabase(store))
    const isCut = faults.some(({ needs }) => needs.includes('namespaces'))
    const hosts = count + 1
    const testbed = resources.use(
      await (isCut ? Namespaces.open(hosts, database?.endpoint, true) : Loopback.open(hosts)),
    )
    const test = resources.use(options.test && (await RealAppTest.open(options.test, testbed.record.folder)))
    const load = [...(test === undefined ? [] : [test.module]), ...options.load]
    const config = { ...options.config }
    const workload = { apps: [], load, config }
    const cluster = resources.use(
      new ChaosCluster(testbed, { threads, database, workload, hasZones: names.includes('zone-lost') }),
    )
    for (let host = 1; host <= count; host++) await cluster.start(`n${host}`, host)
    // The flood goes to actors of the harness, which compete with the scenario's.
    if (names.includes('flood')) await cluster.populate(1)
    const node = await startNode({
      name: 'stage',
      log: false,
      strict: true,
      threads,
      load,
      config,
      ...(await entryOf(cluster, hosts)),
    })
    resources.defer(() => node.stop())
    return new TestbedEnvironment(options, { node, cluster, test, resources: resources.move() })
  }

  get node(): Node {
    return this.#parts.node
  }

  get names(): readonly string[] {
    return this.#parts.cluster.names
  }

  through<T>(work: Promise<T>): Promise<T> {
    return unlessAborted(this.#options.signal, work)
  }

  testApp(disrupt: () => Promise<unknown>): Promise<string[]> | undefined {
    const { node, test } = this.#parts
    return test?.run({ nodes: [...this.names, node.name], node, seed: this.#options.seed, disrupt })
  }

  async inject({ name, victims, random, lastsMs }: FaultOrder): Promise<Undo | undefined> {
    const { cluster } = this.#parts
    return await faultNamed(name)?.begin({ cluster, victims, victim: victims[0] ?? '', random, lastsMs })
  }

  async kill(name: string): Promise<void> {
    await this.#parts.cluster.running.get(name)?.kill()
  }

  async stop(name: string): Promise<void> {
    const member = this.#parts.cluster.running.get(name)
    // The process exits without responding.
    await Promise.allSettled([member?.ask({ do: 'stop', hangs: false })])
    await member?.ended
  }

  async start(name: string): Promise<void> {
    const { cluster } = this.#parts
    if (!cluster.running.has(name)) await cluster.restart(name)
  }

  freeze(name: string): void {
    this.#parts.cluster.running.get(name)?.signal('SIGSTOP')
  }

  thaw(name: string): void {
    this.#parts.cluster.running.get(name)?.signal('SIGCONT')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#parts.resources.disposeAsync()
  }
}

/** The options with which the script's node joins from its host. */
async function entryOf(cluster: ChaosCluster, host: number): Promise<NodeOptions> {
  const listen = [cluster.listenAddress(host)]
  if (cluster.database !== undefined) return { store: { ...cluster.database.store, listen } }
  const first = cluster.member('n1')
  const folder = join(cluster.testbed.record.folder, 'stage')
  await joinRun(folder, await cluster.tokenFrom(first, 'trusted'), new SystemClock())
  const seeds = [cluster.addressOf(first)]
  return { cluster: { folder, listen, seeds, passphrase: runPassphrase }, journal: join(folder, 'journal') }
}
