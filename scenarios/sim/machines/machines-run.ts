// Simulates the life of a cluster's machines under load: power cuts that tear writes, replaced machines, and growing and
// shrinking with a second fault. After each step, every actor must serve, and all stored data must have its copies.
import { clusterShrink } from '../../../node/commands/built-in/cluster/cluster-shrink.ts'
import { voterIdOf } from '../../../node/cluster/consensus/voter-id.ts'
import { unitAt, wantedCopiesOf } from '../../../node/cluster/mirrors/ownership.ts'
import { floorVoters, hasFloor } from '../../../runtime/cluster/state/redundancy.ts'
import { holdersOf } from '../../../runtime/cluster/state/replica-set.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { TestCluster } from '../../testing/test-cluster.ts'
import { playScripted } from '../scripted-run.ts'
import { describeCluster, isConverged } from '../health.ts'
import { list } from './machine-actors.ts'
import { MachineClients } from './machine-clients.ts'
import type { ShrinkResult } from '../../../node/commands/built-in/cluster/cluster-shrink.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { Plan } from '../plan.ts'
import type { Outcome } from '../simulation.ts'

const load = [new URL('machine-actors.ts', import.meta.url).href]
const steps = 4
const nodesMax = 5
const settleMsMax = 120_000
/** Stopped roots are checked twice a second, and a failed copy is repeated after two. */
const copyMs = 4_000
const shrinkCallsMax = 6
/** The nodes that do not lead have lost their leases by then, and have been removed. */
const outageMs = 5_000

/** Takes the network from the plan, and draws its own faults. */
export function runMachinesSimulation(plan: Plan): Promise<Outcome> {
  return playScripted(plan, load, new MachinesRun(plan))
}

class MachinesRun {
  readonly cluster: TestCluster
  readonly flaws: string[] = []
  readonly #random: Random
  readonly #clients: MachineClients
  /** The nodes that belong to the cluster, whether they run or not. */
  #names = ['a', 'b', 'c']
  readonly #history: string[] = []

  constructor(plan: Plan) {
    this.#random = seededRandom(`machines ${plan.seed}`)
    this.cluster = new TestCluster({ seed: plan.seed, shape: plan.shape, journal: 'disk' })
    this.#clients = new MachineClients(this.cluster, this.#random.fork('clients'), (what) =>
      this.flaws.push(what),
    )
  }

  get when(): string {
    return `after ${['the start', ...this.#history].join(', ')}`
  }

  describe(): string {
    return `${this.when}: ${describeCluster(this.cluster)}`
  }

  async play(): Promise<void> {
    for (const name of this.#names) await this.#start(name)
    await this.#settle()
    await this.#clients.checkServed(this.when, { withDormant: true })
    await this.#settle()
    void this.#clients.keepWriting()
    for (let step = 0; step < steps && this.flaws.length === 0; step++) {
      await this.cluster.advance(this.#random.integer(2_000))
      await this.#step()
      await this.#settle()
      await this.#clients.checkCopies(this.when, this.#names.length === 1 ? 1 : 2)
      await this.#clients.checkServed(this.when, { withDormant: false })
    }
    await this.#clients.checkServed(this.when, { withDormant: true })
  }

  end(): void {
    this.#clients.isOver = true
    for (const { name } of this.cluster.running) this.cluster.kill(name)
  }

  async #step(): Promise<void> {
    const roll = this.#random.integer(5)
    if (this.#names.length < floorVoters || (roll === 0 && this.#names.length < nodesMax)) await this.#grow()
    else if (roll === 1) await this.#cutPower()
    else if (roll === 2) await this.#shrink()
    else await this.#replace()
  }

  async #replace(): Promise<void> {
    const name = this.#pick(this.#names)
    this.#history.push(`replacing ${name}`)
    this.cluster.kill(name)
    await this.cluster.advance(outageMs)
    this.cluster.reformat(name)
    await this.#start(name)
  }

  /** One node stays away, so that the others cannot wait for its copies. */
  async #cutPower(): Promise<void> {
    const away = this.#pick(this.#names)
    const torn = this.#names.filter(() => this.#random.next() < 0.6)
    this.#history.push(`a power cut that tore writes on [${torn.join()}] and kept ${away} down`)
    for (const name of this.#names) this.cluster.kill(name)
    for (const name of torn) this.cluster.remainsOf(name)?.tearLastWrite(this.#random)
    await this.#start(...this.#names.filter((name) => name !== away))
    await this.#clients.checkServed(this.when, { withDormant: false })
    await this.#start(away)
  }

  async #grow(): Promise<void> {
    const free = ['a', 'b', 'c', 'd', 'e'].filter((name) => !this.#names.includes(name))
    const added = free.slice(0, Math.max(floorVoters - this.#names.length, 1 + this.#random.integer(2)))
    this.#history.push(`adding ${added.join()}`)
    for (const name of added) if (this.cluster.remainsOf(name) !== undefined) this.cluster.reformat(name)
    await this.#start(...added)
    this.#names.push(...added)
    await this.cluster.advance(this.#random.integer(1_500))
    await this.#disturb([this.#pick(this.#names)])
  }

  async #shrink(): Promise<void> {
    const { cluster } = this
    const stays = this.#pick(this.#names)
    const others = this.#names.filter((name) => name !== stays)
    const leaving = [this.#pick(others), ...others.filter(() => this.#random.next() < 0.4)]
    const nodes = [...new Set(leaving)]
    const isDead = this.#random.integer(3) === 0
    this.#history.push(`shrinking by ${nodes.join()}${isDead ? `, with ${nodes[0]} dead` : ''}`)
    if (isDead) cluster.kill(nodes[0] ?? '')
    await cluster.advance(isDead ? outageMs : 0)
    const call = async (): Promise<string | null> => {
      const context = { node: cluster.node(stays).node, signal: new AbortController().signal }
      const result = (await clusterShrink.run({ nodes: nodes.join() }, context as never)) as ShrinkResult
      return result.waitingFor
    }
    let attempt = call().catch(String)
    if (!isDead) {
      await cluster.advance(this.#random.integer(1_500))
      await this.#disturb([this.#pick(others)])
    }
    for (let calls = 1; ; calls++) {
      const waitingFor = await cluster.through(attempt, settleMsMax)
      if (waitingFor === null) break
      if (calls === shrinkCallsMax) throw new Error(`C-LIVE: the shrink still waits for ${waitingFor}`)
      await cluster.advance(1_000)
      attempt = call().catch(String)
    }
    this.#names = this.#names.filter((name) => !nodes.includes(name))
    const running = (): string[] => nodes.filter((node) => cluster.running.some(({ name }) => name === node))
    await this.#disturb(running())
    await cluster.advance(outageMs)
    for (const name of running()) cluster.kill(name)
    await cluster.advance(outageMs)
    const { facts, councilClient } = cluster.node(stays).cluster
    for (const name of nodes) {
      const isHolder = [...facts.replicaSets()].some(([, set]) => holdersOf(set).includes(name))
      if (isHolder || councilClient.council.voters.includes(voterIdOf(cluster.peerOf(name))))
        this.flaws.push(`C-RETIRED: ${name} still has a copy or a vote ${this.when}`)
    }
  }

  /** A second fault: a reboot, a network cut, or none. A retired node must refuse to start again. */
  async #disturb(names: readonly string[]): Promise<void> {
    const { cluster } = this
    const kind = this.#pick(['nothing', 'reboot', 'network cut'])
    if (kind === 'nothing' || names.length === 0) return
    this.#history.push(`a ${kind} of ${names.join()}`)
    const heal = kind === 'reboot' ? undefined : cluster.cutOff(names)
    if (heal === undefined) for (const name of names) cluster.kill(name)
    await cluster.advance(outageMs)
    if (heal !== undefined) return heal()
    for (const name of names)
      await this.#start(name).catch((error: unknown) => {
        if ((error as { readonly code?: string }).code !== 'member-revoked') throw error
      })
  }

  async #start(...names: readonly string[]): Promise<void> {
    const options = { load }
    const starts = names.map(async (name) => {
      const { node } = await this.cluster.begin(name, options)
      node.entities(list, { idleMs: 1_000 })
    })
    await this.cluster.through(Promise.all(starts), settleMsMax)
  }

  /** Waits as an operator would: for the nodes, and for the copies of the running roots and the shards. */
  async #settle(): Promise<void> {
    const { cluster } = this
    const isSettled = (): boolean => {
      const { facts } = cluster.node(this.#names[0] ?? '').cluster
      const hasCopies = ([key, { inSync }]: readonly [
        string,
        { readonly inSync: readonly string[] },
      ]): boolean => {
        const unit = unitAt(facts, key)
        const wanted = unit === undefined ? [] : [unit.target ?? unit.member, ...wantedCopiesOf(facts, unit)]
        return wanted.every((member) => inSync.includes(facts.member(member)?.name ?? ''))
      }
      return (
        isConverged(cluster, this.#names.length) &&
        facts.heldPlacement === undefined &&
        hasFloor(facts) === this.#names.length >= floorVoters &&
        [...facts.members()].every(({ mirrors }) => mirrors.length > 0 || this.#names.length === 1) &&
        [...facts.replicaSets()].every(hasCopies)
      )
    }
    for (let waitedMs = 0; !isSettled(); waitedMs += 250) {
      if (waitedMs >= settleMsMax) throw new Error('C-LIVE: the cluster did not settle')
      await cluster.advance(250)
    }
    await cluster.advance(copyMs)
  }

  #pick(choices: readonly string[]): string {
    return choices[this.#random.integer(choices.length)] ?? ''
  }
}
