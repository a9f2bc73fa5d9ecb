// Drives one avatar's actor: places it, sends it events one at a time, and applies the actions that it returns.
import { Mutex } from 'troupe'
import { clusterKey } from 'troupe/identity'
import { messageOf } from '../../shared/values.ts'
import { avatar as definition } from '../avatar/actor.ts'
import { avatarMemoryBytesMax, avatarPath } from '../avatar/protocol.ts'
import { withMac } from '../avatar/signing.ts'
import { clean, fail } from '../text.ts'
import { actions, checkArguments } from '../world/actions.ts'
import { activeVersion } from '../world/avatars.ts'
import { classOf } from '../world/classes.ts'
import { inventoryOf } from '../world/items.ts'
import { admits, capabilitiesOn, hostOf, isTrusted } from '../world/nodes.ts'
import { quotaOf } from '../world/users.ts'
import { viewOf } from '../world/views.ts'
import { Feed } from './feed.ts'
import { throttle } from './throttle.ts'
import { checkRunResult } from './run-result.ts'
import { TimerSchedule } from './timer-schedule.ts'
import type { Node } from 'troupe'
import type { Action, AvatarEvent, RunRequest } from '../avatar/protocol.ts'
import type { Signer } from '../avatar/signing.ts'
import type { Avatar, NodeRecord } from '../world/records.ts'
import type { World } from '../world/world.ts'
import type { Metering } from './metering.ts'
import type { Registry } from './registry.ts'
import type { Throttle } from './throttle.ts'

/** Events that can wait for one avatar. Further ones are dropped and counted. */
const avatarEventsMax = 64
/** Actions of an avatar's code per second, with bursts of ten times as many. */
const avatarActionsPerSecondMax = 5
const retryDelayMs = 500
const askTimeoutMs = 8_000

export interface DriverContext {
  readonly node: Node
  readonly world: World
  readonly registry: Registry
  readonly metering: Metering
  readonly signer: Signer
  readonly signal: AbortSignal
  readonly counters: { events: number; errors: number; dropped: number }
}

export class AvatarDriver {
  readonly feed: Feed
  heapBytes = 0
  memoryBytes = 0
  readonly #id: string
  readonly #context: DriverContext
  readonly #events: AvatarEvent[] = []
  readonly #limiter: Throttle
  readonly #timers: TimerSchedule
  /** The actor may not reflect its row. */
  #isStale = true
  /** The activation that the actor is known to have started. */
  #activation = -1
  readonly #mutex = new Mutex()
  #isStepQueued = false
  /** Why the actor could not be placed or reached, until it can. */
  #problem: string | undefined
  #retryAtMs = 0

  constructor(id: string, context: DriverContext) {
    this.#id = id
    this.#context = context
    const { clock } = context.world
    this.feed = new Feed(clock)
    this.#limiter = throttle(clock, 'actions', avatarActionsPerSecondMax)
    this.#timers = new TimerSchedule(clock, (name) => this.#onTimer(name))
  }

  /** `running`, or the reason why its code does not run. */
  status(avatar: Avatar): string {
    const { world, registry, metering } = this.#context
    const host = hostOf(world, avatar)
    if (world.runtime.isBanned(avatar.owner)) return 'banned'
    if (avatar.isPaused) return 'paused'
    if (classOf(world, avatar.owner)?.isPaused === true) return 'paused by teacher'
    if (avatar.isOutOfCredit) return 'suspended'
    if (host === undefined) return 'offline'
    // After a failover, it runs on the trusted node that took over until its own node returns.
    if (host.id !== avatar.node && (registry.isOnline(avatar.node) || !isTrusted(host))) return 'travelling'
    if (!admits(world, host, avatar.owner)) return 'refused'
    return metering.isOverQuota(avatar.owner) ? 'throttled' : 'running'
  }

  get isResponding(): boolean {
    return this.#problem === undefined
  }

  deliver(event?: AvatarEvent): void {
    const avatar = this.#row
    if (avatar === undefined) return
    if (event === undefined) this.#isStale = true
    else if (activeVersion(avatar)?.handlers.includes(event.handler) !== true) return
    else if (this.#events.length < avatarEventsMax || event.handler === 'onTimer') this.#events.push(event)
    else this.#context.counters.dropped += 1
    this.schedule()
  }

  /** Queues the next step if there is anything to do. */
  schedule(): void {
    if (
      this.#isStepQueued ||
      this.#context.world.clock.now() < this.#retryAtMs ||
      this.#nextStep() === undefined
    )
      return
    this.#isStepQueued = true
    void this.exclusive(async () => {
      await this.#step()
      this.#isStepQueued = false
      this.schedule()
    })
  }

  /** Tries to place and update the actor now. Returns the problem if that failed; it is then retried in the background. */
  settle(): Promise<string | undefined> {
    return this.exclusive(async () => {
      await this.#step()
      if (this.#isStale && this.isResponding) await this.#step()
      return this.#problem
    })
  }

  /** Runs `work` while no event or move is in progress. */
  exclusive<T>(work: () => Promise<T>): Promise<T> {
    return this.#mutex.run(work)
  }

  /** Throws `avatar-unavailable`, whatever the host replies. */
  async ask(
    message: 'install' | 'run' | 'read' | 'erase',
    request: unknown,
    host: NodeRecord | undefined = hostOf(this.#context.world, { id: this.#id }),
  ): Promise<unknown> {
    const { node, signer } = this.#context
    const path = avatarPath(this.#id)
    try {
      if (host === undefined) throw new Error('its node is offline')
      const target = [host.name, path, message] as const
      const signed = isTrusted(host)
        ? withMac(clusterKey(node), target, request)
        : signer.sign(target, request)
      return await node.lookup(path).ask(message, signed, { timeoutMs: askTimeoutMs })
    } catch (error) {
      return fail(
        'avatar-unavailable',
        `Cannot reach the avatar: ${clean(messageOf(error))}`,
        'Retry when its node is online.',
      )
    }
  }

  close(): void {
    this.#timers.replace([])
    this.feed.releaseReaders()
  }

  get #row(): Avatar | undefined {
    return this.#context.world.avatars.get(this.#id)
  }

  #onTimer(name: string): void {
    const isQueued = this.#events.some(({ handler, data }) => handler === 'onTimer' && data['name'] === name)
    if (!isQueued) this.deliver({ handler: 'onTimer', data: { name } })
  }

  #nextStep(): (() => Promise<unknown>) | undefined {
    const { world, registry, signal } = this.#context
    const avatar = this.#row
    if (signal.aborted || (avatar ?? world.deletions.get(this.#id)) === undefined) return undefined
    if (!registry.hasActor(this.#id)) return () => this.#spawn(avatar)
    const host = hostOf(world, { id: this.#id })
    if (host === undefined) return undefined
    if (avatar === undefined) return () => this.#erase()
    const target = world.nodes.get(avatar.node)
    if (target !== undefined && target !== host && registry.isOnline(target.id))
      return () => this.#move(avatar, target)
    const hasWork = this.#isStale || this.#events.length > 0
    return hasWork && this.status(avatar) === 'running' ? () => this.#run(avatar, host) : undefined
  }

  async #step(): Promise<void> {
    try {
      await this.#nextStep()?.()
      this.#problem = undefined
    } catch (error) {
      const problem = clean(messageOf(error))
      if (this.isResponding) this.feed.add('error', `${problem}. Retrying.`)
      this.#problem = problem
      this.#isStale = true
      this.#retryAtMs = this.#context.world.clock.now() + retryDelayMs
    }
  }

  async #spawn(avatar: Avatar | undefined): Promise<void> {
    const { node, world, registry } = this.#context
    const target = world.nodes.get(avatar?.node ?? '')
    const isRemote = target !== undefined && target.name !== node.name && registry.isOnline(target.id)
    await world.database.flushed()
    await node.spawn(definition, {
      name: avatarPath(this.#id),
      place: isRemote ? { node: target.name } : 'auto',
    })
    await registry.catchUp(() => registry.hasActor(this.#id))
    this.#isStale = true
  }

  async #move(avatar: Avatar, target: NodeRecord): Promise<void> {
    const { node, world, metering, registry } = this.#context
    await world.database.flushed()
    await node.move({ path: avatarPath(this.#id) }, { node: target.name })
    await registry.catchUp(() => registry.hostOf(this.#id) === target.id)
    if (this.#row === undefined) return
    const networkBytes = avatar.versions.reduce((sum, { bytes }) => sum + bytes, this.memoryBytes)
    metering.record(avatar.owner, target.name, { events: 0, cpuMs: 0, networkBytes })
    this.feed.add('world', `${avatar.name} now runs on ${target.name}.`)
    this.deliver({ handler: 'onArrive', data: { node: target.name } })
    await world.database.transact(() =>
      world.avatars.update(this.#id, { movedActivation: avatar.activation }),
    )
  }

  async #erase(): Promise<void> {
    const { node, world } = this.#context
    await world.database.flushed()
    await this.ask('erase', {})
    node.lookup(avatarPath(this.#id)).stop()
    await world.database.transact(() => world.deletions.delete(this.#id))
  }

  async #run(avatar: Avatar, host: NodeRecord): Promise<void> {
    const { world, metering, counters, signal } = this.#context
    const request: RunRequest = {
      event: this.#activation === avatar.activation && this.isResponding ? this.#events.shift() : undefined,
      nowMs: world.clock.wall(),
      view: viewOf(world, avatar),
      inventory: inventoryOf(world, avatar),
      capabilities: capabilitiesOn(avatar, host),
      codeHash: activeVersion(avatar)?.hash,
      activation: avatar.activation,
      ...(avatar.importedActivation === avatar.activation && { isImported: true }),
      heapBytesMax: quotaOf(world, avatar.owner).memoryBytes,
      memoryBytesMax: Math.min(
        avatarMemoryBytesMax,
        this.memoryBytes + metering.freeStorageBytes(avatar.owner),
      ),
    }
    this.#isStale = false
    // The actor must not see rows that a crash could still undo.
    await world.database.flushed()
    const result = checkRunResult(await this.ask('run', request, host), request)
    // A deleted avatar's owner may have been removed, and must not get a new usage row.
    if (signal.aborted || this.#row === undefined) return
    const events = request.event === undefined ? 0 : 1
    counters.events += events
    metering.record(avatar.owner, host.name, {
      events,
      cpuMs: result.cpuMs,
      networkBytes: Buffer.byteLength(JSON.stringify([request, result])),
    })
    metering.addStorage(avatar.owner, result.memoryBytes - this.memoryBytes)
    this.#activation = avatar.activation
    this.memoryBytes = result.memoryBytes
    this.heapBytes = result.heapBytes || this.heapBytes
    this.#timers.replace(result.timers)
    for (const line of result.logs) this.feed.add('log', line)
    if (result.error !== undefined) {
      counters.errors += 1
      this.feed.add('error', result.error)
    }
    await Promise.all(result.actions.map((action) => this.#apply(action, request.event)))
    if (metering.isOverQuota(avatar.owner))
      this.feed.add('error', 'Your CPU or network quota is used up. Your code continues within a minute.')
  }

  async #apply([name, ...args]: Action, cause: AvatarEvent | undefined): Promise<void> {
    const { world } = this.#context
    const avatar = this.#row
    if (avatar === undefined) return
    try {
      this.#limiter.take()
      checkArguments(name, actions[name], args)
      this.feed.add(
        'script',
        await world.transactAfter(cause, () => actions[name].run(world, avatar, ...args)),
      )
    } catch (error) {
      this.feed.add('error', `${name}(): ${messageOf(error)}`)
    }
  }
}
