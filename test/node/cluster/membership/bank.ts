// A simulated cluster with accounts, on either store, for tests of availability.
import { refAt } from '../../../../runtime/messaging/ref.ts'
import { DatabaseConnection, DatabaseServer } from '../../../../scenarios/sim/database/database-connection.ts'
import { TestCluster } from '../../../../scenarios/testing/test-cluster.ts'

export const stores = ['embedded', 'postgres']
export const paths = Array.from({ length: 24 }, (_, key) => `account/k${key}`)
const load = [new URL('../releases/v1.ts', import.meta.url).pathname]

export class Bank extends TestCluster {
  database
  /** By path, the deposits that were sent and those that were acknowledged. */
  counts = new Map(paths.map((path) => [path, { sent: 0, acknowledged: 0 }]))

  constructor(store = 'embedded', seed = 1, shape = { latencyMs: 1 }) {
    const database = new DatabaseServer()
    const connect = (process) => new DatabaseConnection(database, process)
    super(store === 'embedded' ? { seed, shape, journal: 'disk' } : { seed, shape, store: connect })
    this.database = database
  }

  async open(names = ['a', 'b', 'c'], optionsOf = (_name) => ({})) {
    for (const name of names) {
      const { node } = await this.start(name, { load, ...optionsOf(name) })
      node.entities(node.definitions.get('account'))
    }
    await this.advance(3_000)
    await this.deposit(names[0], 5_000)
    return this.running
  }

  /** Starts stopped nodes at the same time, since each needs the others' votes. */
  async restartAll(names) {
    const nodes = await this.through(Promise.all(names.map((name) => this.begin(name, { load }))))
    for (const { node } of nodes) node.entities(node.definitions.get('account'))
    await this.advance(3_000)
  }

  ask(name, path, message, timeoutMs = 1_000) {
    return refAt(this.node(name).node.runtime.host, path).ask(message, 1, { timeoutMs })
  }

  /** Deposits into every account. Returns the share that succeeded in time. */
  async deposit(name, timeoutMs = 1_000) {
    const asks = [...this.counts].map(async ([path, count]) => {
      count.sent++
      await this.ask(name, path, 'deposit', timeoutMs)
      count.acknowledged++
    })
    const results = await this.through(Promise.allSettled(asks))
    return results.filter(({ status }) => status === 'fulfilled').length / paths.length
  }

  /** Keeps depositing. Returns the worst share of any round. */
  async depositFor(name, ms) {
    const shares = []
    for (const untilMs = this.clock.now() + ms; this.clock.now() < untilMs; await this.advance(500))
      shares.push(await this.deposit(name))
    return Math.min(...shares)
  }

  /** The accounts that have lost or repeated a deposit. */
  async wrongAccounts(name) {
    const sums = await this.through(Promise.all(paths.map((path) => this.ask(name, path, 'sum'))))
    return [...this.counts].filter(
      ([, { sent, acknowledged }], at) => sums[at] < acknowledged || sums[at] > sent,
    )
  }

  /** Starts a deposit every 50 ms, with the default timeout. Returns how many failed. */
  async failedDeposits(names, count) {
    const asks = []
    for (let at = 0; at < count; at++, await this.advance(50)) {
      const path = paths[at % paths.length]
      const tally = this.counts.get(path)
      tally.sent++
      asks.push(
        this.ask(names[Math.floor(at / paths.length) % names.length], path, 'deposit', 5_000).then(
          () => ++tally.acknowledged,
          () => 0,
        ),
      )
    }
    return (await this.through(Promise.all(asks))).filter((result) => result === 0).length
  }

  /** Raises the round trip of a node's links in steps of half a second. Returns what repairs them. */
  async slowLinks(name, roundTripMs, steps = 1) {
    const repairs = []
    for (let step = 0; step < steps; step++) {
      if (step > 0) await this.advance(500)
      repairs.push(this.network.clog(this.peerOf(name), roundTripMs / 2 / steps))
    }
    return () => repairs.forEach((repair) => repair())
  }

  /** Slows a node's links under traffic, and returns how many of the deposits after the first 20 s fail. */
  async failuresWithSlowLinks(name, roundTripMs, steps, count) {
    const others = this.names.filter((one) => one !== name)
    const repair = await this.slowLinks(name, roundTripMs, steps)
    const healedMs = this.clock.now() + 20_000
    while (this.clock.now() < healedMs - 1_500) await this.depositFor(others[0], 1)
    await this.advance(healedMs - this.clock.now())
    return { failed: await this.failedDeposits(others, count), repair }
  }

  async pause(name, ms) {
    this.freeze(name)
    await this.advance(ms)
    this.thaw(name)
  }

  get statuses() {
    return this.running.map(({ cluster }) => cluster.health.status)
  }
}
