// The suite `e2e`: a request, a synced write and a reply, on the built package and on its peers. Needs Linux.
import { setTimeout as sleep } from 'node:timers/promises'
import { quantile } from '../quantile.ts'
import { Deposits, closedLoop, openLoop } from './load.ts'
import { Servers } from './servers.ts'
import { systems } from './systems.ts'
import type { Measurement, Report, Workloads } from '../standalone.ts'
import type { Operation } from './load.ts'
import type { System } from './systems.ts'

const rowMs = 3_000
const keyCount = 10_000
const openLoopPerSecond = 500

/** A system's figures are reported only once its results are verified. */
export const workloads: Workloads = Object.fromEntries(
  Object.entries(systems).map(([peer, start]) => [
    peer,
    async (report: Report) => {
      await using servers = new Servers()
      for (const row of await new Run(servers, await start(servers)).measure()) report({ peer, ...row })
    },
  ]),
)

class Run {
  readonly #servers: Servers
  readonly #system: System
  readonly #rows: Omit<Measurement, 'peer'>[] = []

  constructor(servers: Servers, system: System) {
    this.#servers = servers
    this.#system = system
  }

  async measure(): Promise<Omit<Measurement, 'peer'>[]> {
    const servers = this.#servers
    this.#add('cpu to start', servers.cpuMs, 'ms')
    // Right after its start, a process still compiles, and a cluster still places its shards.
    await sleep(20 * rowMs)
    const idleFromMs = servers.cpuMs
    await sleep(rowMs)
    this.#add('idle cpu', (100 * (servers.cpuMs - idleFromMs)) / rowMs, '% of a core')
    this.#add('idle memory', servers.memoryMiB, 'MiB')
    if (this.#system.account !== undefined) await this.#accounts()
    this.#add('memory at the end', servers.memoryMiB, 'MiB')
    return this.#rows
  }

  async #accounts(): Promise<void> {
    const deposits = new Deposits(this.#system)
    let [keys, turn] = [0, 0]
    const fresh: Operation = (connection) => deposits.add(connection, `k${keys++}`)
    const active = await closedLoop(this.#system, 64, fresh, { ms: 15_000, count: keyCount })
    const spread: Operation = (connection) => deposits.add(connection, `k${(turn++ * 7_919) % active}`)
    this.#add('active keys', active, 'keys')
    // Each node compiles its own code, and learns its own route to each key.
    const { nodes = 1 } = this.#system
    await closedLoop(this.#system, 64, spread, { ms: 6_000 * nodes, count: 30_000 * nodes })
    await this.#row('active keys', 64, spread)
    if (this.#system.watch !== undefined) {
      for (const count of [200, 2_000]) {
        await this.#system.watch(count)
        await this.#row(`beside ${count} live queries`, 64, spread)
      }
      return await deposits.verify()
    }
    await this.#row('active keys', 1, spread)
    const latenciesMs = await openLoop(this.#system, spread, openLoopPerSecond, rowMs)
    for (const percent of [50, 99])
      this.#add(`${openLoopPerSecond}/s, p${percent}`, quantile(latenciesMs, percent / 100), 'ms')
    await this.#row('hot key', 64, (connection) => deposits.add(connection, 'hot'))
    await this.#row('new keys', 64, fresh)
    await deposits.verify()
  }

  async #row(name: string, connections: number, operation: Operation): Promise<void> {
    const servers = this.#servers
    let [fromCpuMs, fromMainMs, fromMs] = [0, 0, 0]
    const ended = (): void => {
      ;[fromCpuMs, fromMainMs, fromMs] = [servers.cpuMs, servers.mainThreadsMs, performance.now()]
    }
    const warmUp = { ms: 1_000, ended }
    const count = await closedLoop(this.#system, connections, operation, { ms: rowMs, warmUp })
    this.#add(`${name}, ${connections}`, (1_000 * count) / (performance.now() - fromMs), 'per s')
    const cpuMs = servers.cpuMs - fromCpuMs
    this.#add(`${name}, ${connections}, cpu`, (1_000 * cpuMs) / count, 'µs')
    if (connections > 1)
      this.#add(`${name}, main threads`, (100 * (servers.mainThreadsMs - fromMainMs)) / cpuMs, '% of cpu')
  }

  #add(metric: string, value: number, unit: string): void {
    this.#rows.push({ metric, value, unit })
  }
}
