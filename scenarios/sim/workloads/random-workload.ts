// The simulator's default workload: clients perform random operations on actors across the cluster.
import { gossipMs } from '../../../runtime/cluster/groups/groups.ts'
import { sickMemberOf } from '../../../runtime/cluster/state/sick-member.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { volatileDefinitionAt, VolatileClients } from './volatile-clients.ts'
import { DurableClients } from './durable-clients.ts'
import { refAt } from '../../../runtime/messaging/ref.ts'
import { volatileEntity } from './volatile-actors.ts'
import { slowEntity } from './slow-entity.ts'
import { EntityClients } from './entity-clients.ts'
import type { ClusterNode } from '../../testing/test-cluster.ts'
import type { Arena, Story } from './story.ts'
import type { TargetActors } from './volatile-clients.ts'

/** Operation rate and target actors. */
export interface WorkloadProfile extends TargetActors {
  /** Mean interval between operations. */
  readonly pauseMs: number
  /** One in this many operations targets a durable actor. */
  readonly durableOneIn: number
  /** See `Story`. */
  readonly patienceMs: number
  /** Whether some entities take a while to stop, so that shard handoffs must wait. */
  readonly hasSlowStops?: boolean
}

export const defaultProfile: WorkloadProfile = {
  pauseMs: 40,
  durableOneIn: 4,
  patienceMs: 0,
  roots: ['red', 'green', 'blue', 'house/one', 'house/two', 'sea', 'sole'],
  entities: ['sprite/p', 'sprite/q', 'sprite/r', 'sprite/s'],
}
/** High contention on a few actors that constantly move and stop, to provoke routing races. */
export const busyProfile: WorkloadProfile = {
  pauseMs: 12,
  durableOneIn: 20,
  patienceMs: 1_000,
  roots: ['red', 'green'],
  entities: ['sprite/p', 'sprite/q'],
}

/** Time allowed for stops and their notifications. */
const endMs = 8_000
const slowEntityCount = 8

export class RandomWorkload implements Story {
  readonly load: readonly string[]
  readonly newer: readonly string[]
  readonly patienceMs: number
  readonly #volatile: VolatileClients
  readonly #durable = new DurableClients()
  readonly #entities = [new EntityClients('list', 24), new EntityClients('added', 6)]
  readonly #profile: WorkloadProfile

  constructor(profile: WorkloadProfile = defaultProfile) {
    const shared = ['volatile-actors.ts', 'durable-actors.ts']
    if (profile.hasSlowStops === true) shared.push('slow-entity.ts')
    this.load = modules('release-1.ts', ...shared)
    this.newer = modules('release-2.ts', ...shared)
    this.#profile = profile
    this.patienceMs = profile.patienceMs
    this.#volatile = new VolatileClients(profile)
  }

  prepare(node: ClusterNode): void {
    node.node.entities(volatileEntity, { idleMs: 2_000 })
    if (this.#profile.hasSlowStops === true) node.node.entities(slowEntity, { idleMs: 2_000 })
    for (const clients of this.#entities) clients.prepare(node)
  }

  begin(arena: Arena): Promise<void> {
    return this.#durable.begin(arena)
  }

  async play(arena: Arena): Promise<void> {
    const { random } = arena
    const { pauseMs, durableOneIn: keepersOneIn } = this.#profile
    while (!arena.isCalm) {
      const { able } = arena
      const by = able[random.integer(Math.max(1, able.length))]
      const clients = random.integer(keepersOneIn) === 0 ? this.#durable : this.#volatile
      if (by !== undefined) clients.act(arena, by)
      if (by !== undefined && clients === this.#durable)
        for (const entities of this.#entities) entities.act(arena, by)
      if (by !== undefined && this.#profile.hasSlowStops === true)
        by.node.entity(slowEntity, `s${random.integer(slowEntityCount)}`).tell('wake')
      // Operations start one at a time but overlap.
      await arena.sleep(random.integer(2 * pauseMs))
    }
  }

  async probe(arena: Arena, healthy: readonly ClusterNode[], untilMs: number): Promise<readonly string[]> {
    return (await Promise.all(this.#entities.map((clients) => clients.probe(arena, healthy, untilMs)))).flat()
  }

  /** Checks that live actors answer every node, groups have converged, and stopped actors are gone. */
  async check(arena: Arena): Promise<void> {
    const { running } = arena.cluster
    const { roots } = this.#profile
    const [first] = running
    if (first === undefined) return
    await this.#durable.check(arena)
    for (const clients of this.#entities) await clients.check(arena)
    await Promise.all(running.map((by) => this.#isAnswered(arena, by)))
    const groupViews = (): string[] =>
      running.map(({ cluster }) =>
        cluster.groups
          .members('choir')
          .map(({ path }) => path)
          .toSorted()
          .join(),
      )
    // A recent join may not have propagated yet.
    if (new Set(groupViews()).size > 1) await arena.sleep(2 * gossipMs)
    if (new Set(groupViews()).size > 1)
      arena.flaw(`nodes disagree on group membership: ${groupViews().join(' · ')}`)
    for (const name of roots) refAt(first.node.runtime.host, name).stop()
    await arena.sleep(endMs)
    for (const name of roots) {
      if (first.cluster.facts.home(name) !== undefined)
        arena.flaw(`"${name}" has a home after it was stopped`)
      arena.recorder.add('run', { type: 'ended', path: name, cause: 'stopped' })
    }
  }

  async #isAnswered(arena: Arena, by: ClusterNode): Promise<void> {
    const { host } = by.node.runtime
    const homes = [...by.cluster.facts.homes()].map(({ top }) => top)
    const { roots, entities } = this.#profile
    const asked = [...homes.filter((top) => roots.includes(top)), ...entities]
    for (const path of asked) {
      if (await this.#volatile.ask(arena, by, refAt(host, path))) continue
      // A stopped actor keeps its name until the council releases it.
      if (homes.includes(path)) await arena.sleep(endMs)
      if (!homes.includes(path) || by.cluster.facts.home(path) !== undefined)
        arena.flaw(`"${path}" does not answer ${by.label}`)
    }
    const spawned = by.node.spawn(volatileDefinitionAt(by), `fresh/${by.name}`)
    if (by.cluster.member !== sickMemberOf(by.cluster.facts)) return void (await spawned)
    // A node that has drained itself must refuse new actors until its probation is over.
    const refusal = await spawned.then(
      () => undefined,
      (error: unknown) => error,
    )
    if (!Fault.is(refusal) || refusal.code !== 'node-draining')
      arena.flaw(`${by.label} has drained itself, but a spawn there gave ${String(refusal)}`)
  }
}

function modules(...files: readonly string[]): string[] {
  return files.map((file) => new URL(file, import.meta.url).href)
}
