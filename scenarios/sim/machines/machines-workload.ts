// Simulates the life of a cluster's machines under load: power cuts that tear writes, replaced machines, and growing and
// shrinking with a second fault. After each step, every actor must serve, and all stored data must have its copies.
import { clusterShrink } from '../../../node/commands/built-in/cluster/cluster-shrink.ts'
import { voterIdOf } from '../../../node/cluster/consensus/voter-id.ts'
import { unitAt, wantedCopiesOf } from '../../../node/cluster/mirrors/ownership.ts'
import { floorVoters, hasFloor } from '../../../runtime/cluster/state/replicas/redundancy.ts'
import { holdersOf } from '../../../runtime/cluster/state/replicas/replica-set.ts'
import { describeCluster, isConverged } from '../health.ts'
import { list } from '../workloads/replying-lists.ts'
import { MachineClients } from './machine-clients.ts'
import type { ShrinkResult } from '../../../node/commands/built-in/cluster/cluster-shrink.ts'
import type { ClusterNode } from '../../testing/test-cluster.ts'
import type { Arena, Story } from '../workloads/story.ts'

export const firstMachines: readonly string[] = ['a', 'b', 'c']
const steps = 4
const nodesMax = 5
const settleMsMax = 120_000
/** Stopped roots are checked twice a second, and a failed copy is repeated after two. */
const copyMs = 4_000
const shrinkCallsMax = 6
/** The nodes that do not lead have lost their leases by then, and have been removed. */
const outageMs = 5_000

export class MachinesWorkload implements Story {
  readonly load: readonly string[] = [new URL('../workloads/replying-lists.ts', import.meta.url).href]
  readonly overtimeMs: number = 2 * steps * settleMsMax
  members: readonly string[] = firstMachines
  #arena!: Arena
  #clients!: MachineClients
  readonly #history: string[] = []

  prepare({ node }: ClusterNode): void {
    node.entities(list, { idleMs: 1_000 })
  }

  async play(arena: Arena): Promise<void> {
    this.#arena = arena
    this.#clients = new MachineClients(arena)
    await this.#settle()
    await this.#clients.checkServed(this.#when, { withDormant: true })
    await this.#settle()
    void this.#clients.keepWriting()
    for (let step = 0; step < steps; step++) {
      await arena.sleep(arena.random.integer(2_000))
      await this.#step()
      await this.#settle()
      await this.#clients.checkCopies(this.#when, this.members.length === 1 ? 1 : 2)
      await this.#clients.checkServed(this.#when, { withDormant: false })
    }
    await this.#clients.checkServed(this.#when, { withDormant: true })
    this.#clients.isOver = true
  }

  get #when(): string {
    return `after ${['the start', ...this.#history].join(', ')}`
  }

  async #step(): Promise<void> {
    const roll = this.#arena.random.integer(5)
    if (this.members.length < floorVoters || (roll === 0 && this.members.length < nodesMax))
      await this.#grow()
    else if (roll === 1) await this.#cutPower()
    else if (roll === 2) await this.#shrink()
    else await this.#replace()
  }

  async #replace(): Promise<void> {
    const name = this.#pick(this.members)
    this.#history.push(`replacing ${name}`)
    this.#arena.faults.kill(name)
    await this.#arena.sleep(outageMs)
    this.#reformat(name)
    await this.#start(name)
  }

  /** One node stays away, so that the others cannot wait for its copies. */
  async #cutPower(): Promise<void> {
    const away = this.#pick(this.members)
    const torn = this.members.filter(() => this.#arena.random.next() < 0.6)
    this.#history.push(`a power cut that tore writes on [${torn.join()}] and kept ${away} down`)
    for (const name of this.members) this.#arena.faults.kill(name)
    for (const name of torn) {
      this.#arena.cluster.remainsOf(name)?.tearLastWrite(this.#arena.random)
      this.#arena.recorder.forgetJournal(name)
    }
    await this.#start(...this.members.filter((name) => name !== away))
    await this.#clients.checkServed(this.#when, { withDormant: false })
    await this.#start(away)
  }

  async #grow(): Promise<void> {
    const free = ['a', 'b', 'c', 'd', 'e'].filter((name) => !this.members.includes(name))
    const added = free.slice(
      0,
      Math.max(floorVoters - this.members.length, 1 + this.#arena.random.integer(2)),
    )
    this.#history.push(`adding ${added.join()}`)
    for (const name of added) if (this.#arena.cluster.names.includes(name)) this.#reformat(name)
    await this.#start(...added)
    this.members = [...this.members, ...added]
    await this.#arena.sleep(this.#arena.random.integer(1_500))
    await this.#disturb([this.#pick(this.members)])
  }

  async #shrink(): Promise<void> {
    const { cluster } = this.#arena
    const stays = this.#pick(this.members)
    const others = this.members.filter((name) => name !== stays)
    const leaving = [this.#pick(others), ...others.filter(() => this.#arena.random.next() < 0.4)]
    const nodes = [...new Set(leaving)]
    const isDead = this.#arena.random.integer(3) === 0
    this.#history.push(`shrinking by ${nodes.join()}${isDead ? `, with ${nodes[0]} dead` : ''}`)
    if (isDead) this.#arena.faults.kill(nodes[0] ?? '')
    await this.#arena.sleep(isDead ? outageMs : 0)
    const call = async (): Promise<string | null> => {
      const context = { node: cluster.node(stays).node, signal: new AbortController().signal }
      const result = (await clusterShrink.run({ nodes: nodes.join() }, context as never)) as ShrinkResult
      return result.waitingFor
    }
    let attempt = call().catch(String)
    if (!isDead) {
      await this.#arena.sleep(this.#arena.random.integer(1_500))
      await this.#disturb([this.#pick(others)])
    }
    for (let calls = 1; ; calls++) {
      const waitingFor = await attempt
      if (waitingFor === null) break
      if (calls === shrinkCallsMax)
        throw new Error(`C-LIVE: the shrink still waits for ${waitingFor} ${this.#when}`)
      await this.#arena.sleep(1_000)
      attempt = call().catch(String)
    }
    this.members = this.members.filter((name) => !nodes.includes(name))
    const running = (): string[] => nodes.filter((node) => cluster.running.some(({ name }) => name === node))
    await this.#disturb(running())
    await this.#arena.sleep(outageMs)
    for (const name of running()) this.#arena.faults.kill(name)
    await this.#arena.sleep(outageMs)
    const { facts, councilClient } = cluster.node(stays).cluster
    for (const name of nodes) {
      const isHolder = [...facts.replicaSets()].some(([, set]) => holdersOf(set).includes(name))
      if (isHolder || councilClient.council.voters.includes(voterIdOf(cluster.peerOf(name))))
        this.#arena.flaw(`C-RETIRED: ${name} still has a copy or a vote ${this.#when}`)
    }
  }

  /** A second fault: a reboot, a network cut, or none. A retired node must refuse to start again. */
  async #disturb(names: readonly string[]): Promise<void> {
    const kind = this.#pick(['nothing', 'reboot', 'network cut'])
    if (kind === 'nothing' || names.length === 0) return
    this.#history.push(`a ${kind} of ${names.join()}`)
    if (kind === 'network cut') return await this.#cutOff(names)
    for (const name of names) this.#arena.faults.kill(name)
    await this.#arena.sleep(outageMs)
    for (const name of names)
      await this.#start(name).catch((error: unknown) => {
        if ((error as { readonly code?: string }).code !== 'member-revoked') throw error
      })
  }

  /** The log must have the fault, or the removals that it causes would count as unfounded. */
  async #cutOff(names: readonly string[]): Promise<void> {
    const { cluster, recorder } = this.#arena
    const line = { type: 'fault', fault: 'split', number: this.#history.length, on: names } as const
    recorder.add('run', { ...line, phase: 'begin' })
    const heal = cluster.cutOff(names)
    await this.#arena.sleep(outageMs)
    heal()
    recorder.add('run', { ...line, phase: 'end' })
  }

  async #start(...names: readonly string[]): Promise<void> {
    await Promise.all(names.map((name) => this.#arena.start(name)))
  }

  #reformat(name: string): void {
    this.#arena.cluster.reformat(name)
    this.#arena.recorder.forgetJournal(name)
  }

  /** Waits as an operator would: for the nodes, and for the copies of the running roots and the shards. */
  async #settle(): Promise<void> {
    const { cluster } = this.#arena
    const isSettled = (): boolean => {
      const { facts } = cluster.node(this.members[0] ?? '').cluster
      const hasCopies = ([key, { inSync }]: readonly [
        string,
        { readonly inSync: readonly string[] },
      ]): boolean => {
        const unit = unitAt(facts, key)
        const wanted = unit === undefined ? [] : [unit.target ?? unit.member, ...wantedCopiesOf(facts, unit)]
        return wanted.every((member) => inSync.includes(facts.member(member)?.name ?? ''))
      }
      return (
        isConverged(cluster, this.members.length) &&
        facts.heldPlacement === undefined &&
        hasFloor(facts) === this.members.length >= floorVoters &&
        [...facts.members()].every(({ mirrors }) => mirrors.length > 0 || this.members.length === 1) &&
        [...facts.replicaSets()].every(hasCopies)
      )
    }
    for (let waitedMs = 0; !isSettled(); waitedMs += 250) {
      if (waitedMs >= settleMsMax)
        throw new Error(`C-LIVE: the cluster did not settle ${this.#when}: ${describeCluster(cluster)}`)
      await this.#arena.sleep(250)
    }
    await this.#arena.sleep(copyMs)
  }

  #pick(choices: readonly string[]): string {
    return choices[this.#arena.random.integer(choices.length)] ?? ''
  }
}
