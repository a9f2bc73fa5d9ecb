// Writes to a cluster on a shared database that becomes unavailable and loses its last commits, while nodes are killed.
import { refAt } from '../../../runtime/messaging/ref.ts'
import { list } from '../workloads/replying-lists.ts'
import { DatabaseConnection, DatabaseServer } from './database-connection.ts'
import { DatabaseModel } from './database-model.ts'
import { checkWrites } from './check-writes.ts'
import type { ClusterNode } from '../../testing/test-cluster.ts'
import type { Arena, Story } from '../workloads/story.ts'
import type { LostInterval, Write } from './check-writes.ts'

/** After the database returns, every entity accepts a write again within this time. */
export const databaseRecoveryMsMax = 30_000
const paths = Array.from({ length: 8 }, (_, index) => `list/k${index}`)
const rounds = 3
/** Every running node has renewed its lease within this time, so it has seen a commit that is lost. */
const noticedLagMsMin = 1_000

export class DatabaseWorkload implements Story {
  readonly load: readonly string[] = [new URL('../workloads/replying-lists.ts', import.meta.url).href]
  readonly overtimeMs: number = 2 * rounds * databaseRecoveryMsMax
  readonly store: Story['store'] = (process) => new DatabaseConnection(this.#server, process)
  readonly #server = new DatabaseServer()
  readonly #writes: Write[] = []
  readonly #lost: LostInterval[] = []
  /** Processes that have seen lost commits and have not yet said so. */
  readonly #unaware = new Set<ClusterNode>()
  #lastItem = 0
  #isOver = false

  prepare(started: ClusterNode): void {
    started.node.entities(list)
    void started.cluster.failed.then(({ code }) => {
      if (code === 'store-rolled-back') this.#unaware.delete(started)
    })
  }

  async play(arena: Arena): Promise<void> {
    const { cluster, plan } = arena
    for (const path of paths) void this.#keepWriting(arena, path)
    for (let round = 0; round < rounds; round++) {
      const fault = await this.#injectFault(arena)
      const sinceMs = cluster.clock.now()
      const silent = (): string[] =>
        paths.filter((path) => !this.#writes.some((write) => write.path === path && write.sentMs > sinceMs))
      const isRecovered = (): boolean =>
        silent().length + this.#unaware.size === 0 && cluster.running.length === plan.nodes.length
      while (!isRecovered() && cluster.clock.now() < sinceMs + databaseRecoveryMsMax) await arena.sleep(250)
      if (isRecovered()) continue
      for (const { label } of this.#unaware) arena.flaw(`C-ROLLBACK: ${label} did not report ${fault}`)
      if (this.#unaware.size === 0)
        arena.flaw(
          `C-LIVE: ${databaseRecoveryMsMax} ms after ${fault}, ${cluster.running.length} nodes run; silent: ${silent().join(' ')}`,
        )
      break
    }
    this.#isOver = true
    for (const what of checkWrites(this.#writes, this.#lost)) arena.flaw(what)
  }

  /** @returns its description */
  async #injectFault(arena: Arena): Promise<string> {
    const { random, cluster } = arena
    const server = this.#server
    await arena.sleep(random.integer(2_000))
    const standby = new DatabaseModel(server.model)
    const copiedMs = cluster.clock.now()
    const [lagMs, downMs] = [
      random.integer(random.next() < 0.5 ? 100 : 5_000),
      random.integer(2) * random.integer(5_000),
    ]
    const { running } = cluster
    const victim = random.next() < 0.3 ? running[random.integer(running.length)] : undefined
    if (victim !== undefined) void arena.sleep(random.integer(1_000)).then(arena.faults.kill(victim.name))
    await arena.sleep(lagMs)
    const isRollback = random.next() < 0.75
    server.generation++
    server.isUp = false
    if (isRollback) {
      server.model = standby
      if (lagMs >= noticedLagMsMin) for (const node of running) if (node !== victim) this.#unaware.add(node)
      this.#lost.push({ fromMs: copiedMs, untilMs: cluster.clock.now() })
    }
    await arena.sleep(downMs)
    server.isUp = true
    return `${isRollback ? `a rollback by ${lagMs} ms and ` : ''}an outage of ${downMs} ms`
  }

  async #keepWriting(arena: Arena, path: string): Promise<void> {
    while (!this.#isOver) {
      const { running, clock } = arena.cluster
      const by = running[arena.random.integer(Math.max(1, running.length))]
      const [item, sentMs] = [++this.#lastItem, clock.now()]
      // Not awaited, because an ask never ends if its node is killed.
      if (by !== undefined)
        refAt(by.node.runtime.host, path)
          .ask('add', item, { timeoutMs: 2_000 })
          .then(
            (items) =>
              this.#writes.push({ path, item, sentMs, repliedMs: clock.now(), items: items as number[] }),
            () => undefined,
          )
      await arena.sleep(50 + arena.random.integer(600))
    }
  }
}
