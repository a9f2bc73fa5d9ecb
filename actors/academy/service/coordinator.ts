// The one authority over the world. It runs on the trusted node that hosts the store, and is rebuilt after a failover.
import { messageOf } from '../../shared/values.ts'
import { Database } from '../store/database.ts'
import { store, storePath } from '../store/store.ts'
import { fail } from '../text.ts'
import { chargeRent } from '../world/accounts.ts'
import { putStarterEntities } from '../world/entities.ts'
import { hostOf } from '../world/nodes.ts'
import { regrow } from '../world/supply.ts'
import { World } from '../world/world.ts'
import { AvatarDriver } from './avatar-driver.ts'
import { EntityScripts } from './entity-scripts.ts'
import { Metering } from './metering.ts'
import { NodeClosures } from './node-closures.ts'
import { throttle } from './throttle.ts'
import { Registry } from './registry.ts'
import { UserSync } from './user-sync.ts'
import type { AppContext, Node } from 'troupe'
import type { Signer } from '../avatar/signing.ts'
import type { Config } from '../config.ts'
import type { Change } from '../store/store.ts'
import type { DriverContext } from './avatar-driver.ts'
import type { Throttle } from './throttle.ts'

/** Terminal lines and other changes per academy user and second, with bursts of ten times as many. */
const userChangesPerSecondMax = 10
/** Code checks and deployments per academy user and second, with bursts of ten times as many. */
const userDeploysPerSecondMax = 1
/** Longer than a request is retried. */
const receiptLifetimeMs = 60_000
const reconcileIntervalMs = 500
const storeTimeoutMs = 30_000

export class Coordinator implements DriverContext {
  readonly node: Node
  readonly config: Config
  readonly world: World
  readonly registry: Registry
  readonly metering: Metering
  readonly signer: Signer
  readonly signal: AbortSignal
  readonly counters = { events: 0, errors: 0, dropped: 0 }
  readonly changeLimiter: Throttle
  readonly deployLimiter: Throttle
  readonly users: UserSync
  readonly scripts: EntityScripts = new EntityScripts(this)
  readonly #drivers = new Map<string, AvatarDriver>()
  readonly #closing = new AbortController()
  #revision: number
  #regrownAtMs: number
  #billedAtMs: number

  static async open(app: AppContext<Config>, signer: Signer): Promise<Coordinator> {
    const { revision, rows } = await app.node
      .lookup(store, storePath)
      .ask('load', undefined, { timeoutMs: storeTimeoutMs })
    const coordinator = new Coordinator(app, signer, revision, rows)
    await coordinator.#start(app)
    return coordinator
  }

  private constructor(app: AppContext<Config>, signer: Signer, revision: number, rows: readonly Change[]) {
    const { node, config, signal, clock } = app
    this.node = node
    this.config = config
    this.signal = AbortSignal.any([signal, this.#closing.signal])
    this.signer = signer
    this.#revision = revision
    this.#regrownAtMs = clock.wall()
    this.#billedAtMs = clock.now()
    this.changeLimiter = throttle(clock, 'commands', userChangesPerSecondMax)
    this.deployLimiter = throttle(clock, 'checks and deployments', userDeploysPerSecondMax)
    this.world = new World(new Database(rows, (changes) => this.#commit(changes)), clock, {
      isOnline: (id) => this.registry.isOnline(id),
      isBanned: (user) => this.users.isBanned(user),
      hostOf: (id) => this.registry.hostOf(id),
      memoryBytes: (id) => this.driver(id).memoryBytes,
      status: (avatar) => this.driver(avatar.id).status(avatar),
      print: (id, text) => this.driver(id).feed.add('world', text),
      deliver: (id, event) => this.driver(id).deliver(event),
      runScript: (entity, avatar, event) => this.scripts.deliver(entity, avatar, event),
      lastError: (id) =>
        this.driver(id)
          .feed.after(0)
          .findLast(({ kind }) => kind === 'error'),
    })
    this.registry = new Registry(app, this.world)
    this.metering = new Metering(this.world)
    this.users = new UserSync(app, this.world, this.metering)
  }

  driver(id: string): AvatarDriver {
    let driver = this.#drivers.get(id)
    if (driver === undefined) {
      driver = new AvatarDriver(id, this)
      this.#drivers.set(id, driver)
    }
    return driver
  }

  /** Runs a request's transaction once. A retry gets the stored result. */
  transactOnce<T>(id: string, work: () => T): Promise<T> {
    const { database, receipts } = this.world
    return database.transact(() => {
      const receipt = receipts.get(id)
      if (receipt !== undefined) return receipt.result as T
      const result = work()
      if (database.hasChanges) receipts.put({ id, atMs: this.world.clock.wall(), result })
      return result
    })
  }

  /** Stores usage and charges rent. Time is measured here, so a host cannot inflate a bill. */
  async bill(): Promise<void> {
    const { world } = this
    // A stalled coordinator ran no avatars.
    const elapsedMs = Math.min(this.world.clock.now() - this.#billedAtMs, 2 * this.config.billingMs)
    this.#billedAtMs = this.world.clock.now()
    const writes = [
      world.database.transact(() => this.metering.flush(this.node.name, (id) => this.driver(id).heapBytes)),
    ]
    for (const avatar of world.avatars.all()) {
      const host = hostOf(world, avatar)
      const driver = this.driver(avatar.id)
      if (host === undefined || (host.price === 0 && !avatar.isOutOfCredit)) continue
      const isServed = driver.isResponding && ['running', 'throttled'].includes(driver.status(avatar))
      writes.push(world.database.transact(() => chargeRent(world, avatar, host, isServed ? elapsedMs : 0)))
    }
    await Promise.all(writes)
  }

  close(): void {
    this.#closing.abort()
    for (const driver of this.#drivers.values()) driver.close()
  }

  async #start(app: AppContext): Promise<void> {
    const { world } = this
    await this.users.refresh()
    await world.database.transact(() => putStarterEntities(world))
    await this.#reconcile()
    app.every(reconcileIntervalMs, 'place avatars', () => this.#reconcile(), this.signal)
    app.upkeep(1_000, 'check join tokens', () => this.registry.checkInvitations(), this.signal)
    app.upkeep(1_000, 'apply bans and removals', () => this.users.refresh(), this.signal)
    const closures = new NodeClosures(app.cluster, world, this.registry, (id) => this.driver(id))
    app.upkeep(reconcileIntervalMs, "revoke removed users' nodes", () => closures.advance(), this.signal)
    app.every(this.config.billingMs, 'charge rent', () => this.bill(), this.signal)
  }

  async #reconcile(): Promise<void> {
    const { database, receipts, avatars, deletions } = this.world
    await database.transact(() => {
      this.registry.refresh()
      const fromMs = this.#regrownAtMs
      this.#regrownAtMs = this.world.clock.wall()
      regrow(this.world, fromMs, this.#regrownAtMs)
      for (const { id, atMs } of receipts.all())
        if (atMs + receiptLifetimeMs < this.world.clock.wall()) receipts.delete(id)
    })
    for (const { id } of [...avatars.all(), ...deletions.all()]) this.driver(id).schedule()
    for (const [id, driver] of this.#drivers) {
      if ((avatars.get(id) ?? deletions.get(id)) !== undefined) continue
      driver.close()
      this.#drivers.delete(id)
    }
  }

  async #commit(changes: Change[]): Promise<void> {
    try {
      this.#closing.signal.throwIfAborted()
      const request = { revision: this.#revision, changes }
      await this.node.lookup(store, storePath).ask('commit', request, { timeoutMs: storeTimeoutMs })
      this.#revision += 1
    } catch (error) {
      this.close()
      unavailable(messageOf(error))
    }
  }
}

export function unavailable(reason: string): never {
  return fail(
    'academy-unavailable',
    `The academy is unavailable: ${reason}`,
    'Wait a few seconds, and check whether the command took effect before repeating it.',
  )
}
