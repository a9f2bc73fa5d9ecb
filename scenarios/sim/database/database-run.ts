// Simulates a cluster on a shared database that becomes unavailable and loses its last commits, while nodes are killed.
import { refAt } from '../../../runtime/messaging/ref.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { pause } from '../../../runtime/scheduling/pause.ts'
import { TestCluster } from '../../testing/test-cluster.ts'
import { playScripted } from '../scripted-run.ts'
import { DatabaseConnection, DatabaseServer } from './database-connection.ts'
import { DatabaseModel } from './database-model.ts'
import { list } from './list-entity.ts'
import { checkWrites } from './check-writes.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { ClusterNode } from '../../testing/test-cluster.ts'
import type { Plan } from '../plan.ts'
import type { Outcome } from '../simulation.ts'
import type { LostInterval, Write } from './check-writes.ts'

/** After the database returns, every entity accepts a write again within this time. */
export const databaseRecoveryMsMax = 30_000
const load = [new URL('list-entity.ts', import.meta.url).href]
const paths = Array.from({ length: 8 }, (_, index) => `list/k${index}`)
const rounds = 3
/** Every running node has renewed its lease within this time, so it has seen a commit that is lost. */
const noticedLagMsMin = 1_000

/** Takes the nodes and the network from the plan, and draws its own faults. */
export function runDatabaseSimulation(plan: Plan): Promise<Outcome> {
  return playScripted(plan, load, new DatabaseRun(plan))
}

class DatabaseRun {
  readonly cluster: TestCluster
  readonly flaws: string[] = []
  readonly #plan: Plan
  readonly #random: Random
  readonly #server = new DatabaseServer()
  readonly #writes: Write[] = []
  readonly #lost: LostInterval[] = []
  /** Processes that have seen lost commits and have not yet said so. */
  readonly #unaware = new Set<ClusterNode>()
  #lastItem = 0
  #isOver = false

  constructor(plan: Plan) {
    this.#plan = plan
    this.#random = seededRandom(`database ${plan.seed}`)
    this.cluster = new TestCluster({
      seed: plan.seed,
      shape: plan.shape,
      speedOf: (name) => plan.speeds[plan.nodes.indexOf(name)],
      store: (process) => new DatabaseConnection(this.#server, process),
    })
  }

  async play(): Promise<void> {
    for (const name of this.#plan.nodes) await this.cluster.through(this.#start(name))
    for (const path of paths) void this.#keepWriting(path)
    for (let round = 0; round < rounds && this.flaws.length === 0; round++) {
      const fault = await this.#injectFault()
      const sinceMs = this.#now
      const silent = (): string[] =>
        paths.filter((path) => !this.#writes.some((write) => write.path === path && write.sentMs > sinceMs))
      const isRecovered = (): boolean =>
        silent().length + this.#unaware.size === 0 && this.cluster.running.length === this.#plan.nodes.length
      while (!isRecovered() && this.#now < sinceMs + databaseRecoveryMsMax) await this.cluster.advance(250)
      for (const { label } of this.#unaware) this.flaws.push(`C-ROLLBACK: ${label} did not report ${fault}`)
      if (this.#unaware.size === 0 && !isRecovered())
        this.flaws.push(
          `C-LIVE: ${databaseRecoveryMsMax} ms after ${fault}, ${this.cluster.running.length} nodes run; silent: ${silent().join(' ')}`,
        )
    }
    this.flaws.push(...checkWrites(this.#writes, this.#lost))
  }

  end(): void {
    this.#isOver = true
    for (const { name } of this.cluster.running) this.cluster.kill(name)
  }

  get #now(): number {
    return this.cluster.clock.now()
  }

  /** @returns its description */
  async #injectFault(): Promise<string> {
    const random = this.#random
    const server = this.#server
    await this.cluster.advance(random.integer(2_000))
    const standby = new DatabaseModel(server.model)
    const copiedMs = this.#now
    const [lagMs, downMs] = [
      random.integer(random.next() < 0.5 ? 100 : 5_000),
      random.integer(2) * random.integer(5_000),
    ]
    const { running } = this.cluster
    const victim = random.next() < 0.3 ? running[random.integer(running.length)] : undefined
    if (victim !== undefined) this.#restart(victim.name)
    await this.cluster.advance(lagMs)
    const isRollback = random.next() < 0.75
    server.generation++
    server.isUp = false
    if (isRollback) {
      server.model = standby
      if (lagMs >= noticedLagMsMin) for (const node of running) if (node !== victim) this.#unaware.add(node)
      this.#lost.push({ fromMs: copiedMs, untilMs: this.#now })
    }
    await this.cluster.advance(downMs)
    server.isUp = true
    return `${isRollback ? `a rollback by ${lagMs} ms and ` : ''}an outage of ${downMs} ms`
  }

  async #keepWriting(path: string): Promise<void> {
    while (!this.#isOver) {
      const { running, clock } = this.cluster
      const by = running[this.#random.integer(Math.max(1, running.length))]
      const [item, sentMs] = [++this.#lastItem, this.#now]
      // Not awaited, because an ask never ends if its node is killed.
      if (by !== undefined)
        refAt(by.node.runtime.host, path)
          .ask('add', item, { timeoutMs: 2_000 })
          .then(
            (items) =>
              this.#writes.push({ path, item, sentMs, repliedMs: this.#now, items: items as number[] }),
            () => undefined,
          )
      await pause(clock, 50 + this.#random.integer(600))
    }
  }

  /** Does what a process manager would: starts the node again whenever it fails. */
  async #start(name: string): Promise<void> {
    while (!this.#isOver) {
      // A node on a database has a new identity at each start.
      if (this.cluster.names.includes(name)) this.cluster.reformat(name)
      const options = { load }
      const started = await this.cluster.begin(name, options).catch(() => undefined)
      if (started === undefined) {
        await pause(this.cluster.clock, 500)
        continue
      }
      started.node.entities(list)
      void started.cluster.failed.then(({ code }) => {
        if (code === 'store-rolled-back') this.#unaware.delete(started)
        this.cluster.clock.later(() => this.cluster.running.includes(started) && this.#restart(name))
      })
      return
    }
  }

  #restart(name: string): void {
    this.cluster.kill(name)
    void pause(this.cluster.clock, this.#random.integer(1_000)).then(() => this.#start(name))
  }
}
