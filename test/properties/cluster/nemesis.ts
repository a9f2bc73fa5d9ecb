// Injects seeded crashes, pauses and network faults, and heals them at the end.
import { voterIdOf } from '../../../node/cluster/consensus/voter-id.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { TestCluster } from '../../../scenarios/testing/test-cluster.ts'

/** Limit on concurrent faults. */
const faultsMax = 2

export type InjectedFault = 'kill' | 'freeze' | 'split' | 'isolate leader' | 'ring' | 'one-way' | 'break'
export const injectedFaults: readonly InjectedFault[] = [
  'kill',
  'freeze',
  'split',
  'isolate leader',
  'ring',
  'one-way',
  'break',
]

export interface NemesisDeps {
  readonly cluster: TestCluster
  readonly random: Random
  readonly names: readonly string[]
  readonly kinds: readonly InjectedFault[]
  /** Restarts a node, without a deadline. */
  restart(name: string): void
  /** The process of a node is gone. */
  killed(name: string): void
  note(what: string): void
}

export class Nemesis {
  readonly frozen = new Set<string>()
  readonly down = new Set<string>()
  readonly #deps: NemesisDeps
  #healing: { readonly atMs: number; readonly heal: () => void }[] = []

  constructor(deps: NemesisDeps) {
    this.#deps = deps
  }

  /** Heals expired faults and randomly starts a new one. */
  step(chance: number): void {
    const { cluster, random, kinds } = this.#deps
    const nowMs = cluster.clock.now()
    const due = this.#healing.filter(({ atMs }) => atMs <= nowMs)
    this.#healing = this.#healing.filter(({ atMs }) => atMs > nowMs)
    for (const { heal } of due) heal()
    if (this.#healing.length >= faultsMax || random.next() >= chance) return
    const kind = kinds[random.integer(Math.max(1, kinds.length))]
    if (kind !== undefined) this.#do(kind)
  }

  healAll(): void {
    for (const { heal } of this.#healing.splice(0)) heal()
  }

  #do(kind: InjectedFault): void {
    const { cluster, random, names, note } = this.#deps
    const forMs = 100 + random.integer(random.next() < 0.5 ? 900 : 7_000)
    const until = (heal: () => void): void => {
      this.#healing.push({ atMs: cluster.clock.now() + forMs, heal })
    }
    const flavour = random.next() < 0.5 ? 'drop' : 'reset'
    note(`${kind} for ${forMs} ms, ${flavour}`)
    switch (kind) {
      case 'kill':
        this.#kill(until)
        return
      case 'freeze':
        this.#freeze(until)
        return
      case 'split': {
        const count = 1 + random.integer(Math.max(1, names.length - 1))
        const side = names.filter((_, index) => (index + count) % names.length < count)
        note(`split ${side.join()}`)
        until(cluster.cutOff(side, flavour))
        return
      }
      case 'isolate leader': {
        const leader = this.#leader()
        if (leader !== undefined) until(cluster.cutOff([leader], flavour))
        return
      }
      case 'ring': {
        const heals = names.flatMap((from, index) =>
          names
            .filter((_, at) => at > index + 1 && at - index < names.length - 1)
            .map((to) => cluster.network.partition({ from: [from], to: [to], flavour })),
        )
        until(() => {
          for (const heal of heals) heal()
        })
        return
      }
      case 'one-way': {
        const [from, to] = this.#pair()
        note(`one way ${from} to ${to}`)
        until(cluster.network.partition({ from: [from], to: [to], isOneWay: true, flavour: 'drop' }))
        return
      }
      case 'break':
        cluster.network.break(...this.#pair())
    }
  }

  #kill(until: (heal: () => void) => void): void {
    const { cluster, random, restart, killed, note } = this.#deps
    const alive = cluster.running.map(({ name }) => name).filter((name) => !this.frozen.has(name))
    const name = alive[random.integer(Math.max(1, alive.length))]
    if (name === undefined || this.down.has(name)) return
    note(`killed ${name}`)
    this.down.add(name)
    cluster.kill(name)
    killed(name)
    until(() => {
      this.down.delete(name)
      restart(name)
    })
  }

  #freeze(until: (heal: () => void) => void): void {
    const { cluster, random, note } = this.#deps
    const alive = cluster.running.map(({ name }) => name).filter((name) => !this.frozen.has(name))
    const name = alive[random.integer(Math.max(1, alive.length))]
    if (name === undefined) return
    note(`froze ${name}`)
    this.frozen.add(name)
    cluster.freeze(name)
    until(() => {
      this.frozen.delete(name)
      note(`thawed ${name}`)
      cluster.thaw(name)
    })
  }

  #pair(): [string, string] {
    const { random, names } = this.#deps
    const one = random.integer(names.length)
    const other = (one + 1 + random.integer(names.length - 1)) % names.length
    return [names[one] ?? '', names[other] ?? '']
  }

  #leader(): string | undefined {
    const { cluster, names } = this.#deps
    const leads = cluster.running.find(({ cluster: own }) => own.councilClient.council.role === 'leader')
    const seat = leads?.cluster.councilClient.council.leader
    return names.find((name) => voterIdOf(name) === seat)
  }
}
