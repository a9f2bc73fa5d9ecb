// Injects and heals the scheduled faults in a simulated cluster.
import { definitionName, hosting } from '../../runtime/cluster/placement/hosting.ts'
import { seededRandom } from '../../runtime/contracts/random.ts'
import { pause } from '../../runtime/time/pause.ts'
import { convertBack, rollBack, rollOut } from '../testing/app/roll-release.ts'
import type { RollingCluster } from '../testing/app/roll-release.ts'
import { diskHook } from './disk-faults.ts'
import { isConverged } from './health.ts'
import { nodeMoveSteps } from '../../node/cluster/moves/move-step.ts'
import { voterIdOf } from '../../node/cluster/consensus/voter-id.ts'
import type { InjectedFault } from './injected-fault.ts'
import type { MoveStep } from '../../node/cluster/moves/move-step.ts'
import type { RunRecorder } from './run-recorder.ts'
import type { ClusterNode, TestCluster } from '../testing/test-cluster.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { DiskHook } from '../testing/disk/fault-injector.ts'

export interface NemesisDeps {
  readonly cluster: TestCluster
  readonly names: readonly string[]
  readonly recorder: RunRecorder
  /** Restarts a killed node in the background. */
  restart(name: string): void
}

type Heal = () => void

export class Nemesis {
  readonly frozen = new Set<string>()
  /** Nodes that load the newer modules on restart. */
  readonly upgraded = new Set<string>()
  /** Resolves once each second release so far has been rolled out and back, with what went wrong first. */
  rolledBack: Promise<string | undefined> | undefined
  readonly outside = new Set<InjectedFault>()
  readonly #deps: NemesisDeps
  readonly #open = new Map<Heal, InjectedFault>()
  /** Second releases whose time is over, and that are being rolled back. */
  readonly #rollingBack = new Set<InjectedFault>()
  /** Pending kills, by node and move step. */
  readonly #pendingKills = new Map<string, () => void>()
  #count = 0

  constructor(deps: NemesisDeps) {
    this.#deps = deps
  }

  get underWay(): InjectedFault[] {
    return [...this.#open.values(), ...this.#rollingBack]
  }

  /** Schedules the faults relative to now. */
  begin(mishaps: readonly InjectedFault[]): void {
    const { clock } = this.#deps.cluster
    const nowMs = clock.now()
    for (const injected of mishaps) clock.alarm(nowMs + injected.atMs, () => this.#do(injected))
  }

  /** Failpoint, called at each move step on every node. */
  reached(name: string, step: MoveStep): void {
    this.#pendingKills.get(`${name} ${step}`)?.()
  }

  /** Starts a fault now, if the other nodes have a copy of all records and the code to read them. @returns its node */
  beginOutage(outage: InjectedFault): string | undefined {
    const { cluster, names } = this.#deps
    const victim = names[outage.whom % names.length] ?? ''
    const isOnlyUpgraded = this.upgraded.size === 1 && this.upgraded.has(victim)
    if (isOnlyUpgraded || !isMirrored(cluster, victim)) return undefined
    this.#do(outage)
    return victim
  }

  /**
   * The last node of an older version does not drain when it is sick, because that would upgrade its entities unasked.
   * @returns whether the outage's node is one, and is now being upgraded
   */
  finishRollout(outage: InjectedFault): boolean {
    const { cluster, names } = this.#deps
    const { facts, member } = cluster.node(names[outage.whom % names.length] ?? '').cluster
    const others = [...facts.members()].filter(({ number }) => number !== member)
    const isLeftBehind = (type: string): boolean =>
      facts.shardGroups.has(definitionName(type)) &&
      others.every(({ hosts }) => hosting(hosts, type) === 'newer')
    if (others.length === 0 || facts.member(member)?.hosts.some(isLeftBehind) !== true) return false
    this.#do({ ...outage, kind: 'upgrade', forMs: 1_000 })
    return true
  }

  /** Does what a process manager would for a node that exits because only a restart helps. */
  supervise(node: ClusterNode): void {
    const { cluster } = this.#deps
    void node.cluster.failed.then(() => {
      cluster.clock.later(() => {
        if (cluster.running.includes(node)) {
          this.#thaw(node.name)
          this.kill(node.name)?.()
        }
      })
    })
  }

  healAll(): void {
    for (const heal of this.#open.keys()) heal()
  }

  #do(injected: InjectedFault): void {
    const { cluster, recorder, names } = this.#deps
    const victim = names[injected.whom % names.length] ?? ''
    const undo = this.#inject(injected, victim)
    if (undo === undefined) return
    const seen = {
      type: 'fault',
      number: ++this.#count,
      fault: injected.kind,
      on: this.#victims(injected),
    } as const
    recorder.add('run', { ...seen, phase: 'begin' })
    const heal = (): void => {
      if (!this.#open.delete(heal)) return
      recorder.add('run', { ...seen, phase: 'end' })
      undo()
    }
    this.#open.set(heal, injected)
    cluster.clock.alarm(cluster.clock.now() + injected.forMs, heal)
  }

  /** @returns a function that reverts the fault, or undefined if it cannot be injected now */
  #inject(injected: InjectedFault, victim: string): Heal | undefined {
    const { cluster } = this.#deps
    const { flavour } = injected
    switch (injected.kind) {
      case 'kill':
        return this.kill(victim)
      case 'kill-many':
        return healTogether(this.#victims(injected).map((name) => this.kill(name)))
      case 'stop-many':
        return healTogether(this.#victims(injected).map((name) => this.#stop(name)))
      case 'unreachable-joiner':
        return this.#unreachableJoiner(injected, victim)
      case 'move-kill':
        return this.#killInMove(injected, victim)
      case 'upgrade': {
        const heal = this.kill(victim)
        // A node that is not running may already be starting with the older modules.
        if (heal !== undefined) this.upgraded.add(victim)
        return heal
      }
      case 'journal-lost':
      case 'disk-lost':
        return this.#lose(injected, victim)
      case 'freeze':
        return this.#freeze(victim)
      case 'pauses':
        return this.#repeatPauses(victim, { pausedMs: 2_500, runningMs: 2_500 })
      case 'saturated':
        return this.#repeatPauses(victim, { pausedMs: 9, runningMs: 1 })
      case 'slow-link':
        return cluster.network.clog(cluster.peerOf(victim), 400 + 100 * injected.other)
      case 'sync-slow':
        return this.#slowSyncs(victim)
      case 'second-release':
        return this.#secondRelease(injected)
      case 'disk-slow':
      case 'disk-full':
      case 'disk-failing': {
        const { kind, other } = injected
        return this.#hookDisk(victim, (clock) => diskHook(kind, clock, 5 + 10 * other, flavour === 'reset'))
      }
      case 'wall-clock':
        return this.#wallClock(injected, victim)
      case 'thread-kill':
      case 'thread-freeze':
        return this.#thread(injected.kind, victim)
      case 'isolate-leader': {
        const leader = this.#leader()
        return leader === undefined ? undefined : cluster.cutOff([leader], flavour)
      }
      case 'split':
        return cluster.cutOff(this.#side(injected), flavour)
      case 'one-way':
        return cluster.network.partition({
          from: [cluster.peerOf(victim)],
          to: [cluster.peerOf(this.#otherThan(victim, injected))],
          isOneWay: true,
          flavour: 'drop',
        })
      case 'break':
        cluster.network.break(cluster.peerOf(victim), cluster.peerOf(this.#otherThan(victim, injected)))
        return () => undefined
      case 'clog':
        return cluster.network.clog(cluster.peerOf(victim), 40 + 40 * injected.other)
      case 'service-slow':
      case 'service-down':
      case 'service-lossy':
      case 'client-lossy':
      case 'client-stalled':
      case 'client-half-open':
      case 'bad-release':
        this.outside.add(injected)
        return () => void this.outside.delete(injected)
      case 'ring':
      case 'bridge':
        return this.#cutPairs(injected)
    }
  }

  /** `ring`: each node reaches only its neighbours. `bridge`: two halves, and one node that reaches both. */
  #cutPairs({ kind, whom, flavour }: InjectedFault): Heal {
    const { cluster, names } = this.#deps
    const bridge = names[whom % names.length]
    const half = Math.floor(names.length / 2)
    const isCut = (one: number, other: number): boolean => {
      if (kind === 'ring') return other > one + 1 && other - one < names.length - 1
      return names[one] !== bridge && names[other] !== bridge && one < half !== other < half
    }
    const heals = names.flatMap((from, one) =>
      names
        .filter((_, other) => other > one && isCut(one, other))
        .map((to) => cluster.cutOff([from], flavour, [to])),
    )
    return healTogether(heals)
  }

  /** @returns a function that restarts the node, or undefined if it does not run */
  kill(name: string): Heal | undefined {
    const { cluster, recorder, restart } = this.#deps
    const running = cluster.running.find((one) => one.name === name)
    if (running === undefined || this.frozen.has(name)) return undefined
    cluster.kill(name)
    recorder.add(running.label, { type: 'gone' })
    return () => {
      restart(name)
    }
  }

  /** Restarts a node that reaches no other, or only one. */
  #unreachableJoiner(injected: InjectedFault, name: string): Heal | undefined {
    const { cluster, names } = this.#deps
    const restart = this.kill(name)
    if (restart === undefined) return undefined
    const reached = injected.other % 2 === 0 ? name : this.#otherThan(name, injected)
    const others = names.filter((one) => one !== name && one !== reached)
    const heal = cluster.cutOff([name], injected.flavour, others)
    restart()
    return heal
  }

  /** Shuts a node down gracefully. It restarts once it has stopped and the fault is healed. */
  #stop(name: string): Heal | undefined {
    const { cluster, recorder, restart } = this.#deps
    const running = cluster.running.find((one) => one.name === name)
    if (running === undefined || this.frozen.has(name)) return undefined
    const stopped = cluster.stop(name).then(() => recorder.add(running.label, { type: 'gone' }))
    return () => void stopped.then(() => restart(name))
  }

  /** One node or, for the `-many` kinds, any non-empty subset. */
  #victims({ kind, whom, other, atMs }: InjectedFault): readonly string[] {
    const { names } = this.#deps
    const isMany = kind.endsWith('-many')
    if (isMany && other === 0) return names
    const random = seededRandom(atMs)
    return names.filter((_, index) => index === whom % names.length || (isMany && random.next() < 0.5))
  }

  /** Requires a healthy, fully mirrored cluster: a root that has just moved has no complete replica. */
  #lose({ kind, flavour, atMs, other, rollbackMs }: InjectedFault, name: string): Heal | undefined {
    const { cluster, names, recorder } = this.#deps
    if (this.#open.size > 0 || !isConverged(cluster, names.length) || !isMirrored(cluster, name))
      return undefined
    if (rollbackMs !== undefined) return this.#rollBack(name, other === 0 ? names : [name], rollbackMs)
    const heal = this.kill(name)
    const storage = cluster.remainsOf(name)
    if (kind === 'disk-lost') cluster.reformat(name)
    else if (flavour === 'drop') storage?.loseJournal()
    else storage?.corruptJournal(seededRandom(atMs))
    recorder.forgetJournal(name)
    return heal
  }

  #rollBack(name: string, crashing: readonly string[], afterMs: number): Heal {
    const { cluster, recorder } = this.#deps
    const restore = cluster.remainsOf(name)?.imageOfJournal()
    let restart: Heal | undefined
    const alarm = cluster.clock.alarm(cluster.clock.now() + afterMs, () => {
      restart = healTogether(crashing.map((one) => this.kill(one)))
      restore?.()
      recorder.forgetJournal(name)
    })
    return () => {
      alarm.cancel()
      restart?.()
    }
  }

  /** Kills the node if it reaches a chosen move step. */
  #killInMove({ atMs }: InjectedFault, name: string): Heal {
    const key = `${name} ${nodeMoveSteps[atMs % nodeMoveSteps.length]}`
    let heal: Heal | undefined
    this.#pendingKills.set(key, () => {
      this.#pendingKills.delete(key)
      heal = this.kill(name)
    })
    return () => {
      this.#pendingKills.delete(key)
      heal?.()
    }
  }

  #freeze(name: string): Heal | undefined {
    const { cluster } = this.#deps
    if (this.frozen.has(name) || !cluster.running.some((one) => one.name === name)) return undefined
    this.frozen.add(name)
    cluster.freeze(name)
    return () => this.#thaw(name)
  }

  #repeatPauses(
    name: string,
    { pausedMs, runningMs }: { readonly pausedMs: number; readonly runningMs: number },
  ): Heal {
    const { clock } = this.#deps.cluster
    let thaw: Heal | undefined
    const toggle = (): void => {
      thaw?.()
      thaw = thaw === undefined ? this.#freeze(name) : undefined
      alarm = clock.alarm(clock.now() + (thaw === undefined ? runningMs : pausedMs), toggle)
    }
    let alarm = clock.alarm(clock.now(), toggle)
    return () => {
      alarm.cancel()
      thaw?.()
    }
  }

  #slowSyncs(name: string): Heal | undefined {
    return this.#hookDisk(name, (clock) => {
      const slow = diskHook('disk-slow', clock, 2_000)
      return (operation) => (operation.op === 'sync' ? slow(operation) : undefined)
    })
  }

  /** The rollback begins once the fault is healed and every node runs the release. */
  #secondRelease(injected: InjectedFault): Heal {
    const { cluster, names } = this.#deps
    const healed = Promise.withResolvers<void>()
    const rolling: RollingCluster = {
      names,
      replace: async (name, isSecondRelease) => {
        if (isSecondRelease) this.upgraded.add(name)
        else this.upgraded.delete(name)
        this.#stop(name)?.()
        do await pause(cluster.clock, 500)
        while (!isConverged(cluster, names.length))
      },
      convertBack: (name) => convertBack(cluster.node(name).node),
    }
    const own = Promise.all([rollOut(rolling), healed.promise])
      .then(() => rollBack(rolling))
      .then(() => undefined, String)
    this.rolledBack = Promise.all([this.rolledBack, own]).then(([earlier, problem]) => earlier ?? problem)
    return () => {
      this.#rollingBack.add(injected)
      void own.then(() => this.#rollingBack.delete(injected))
      healed.resolve()
    }
  }

  #thaw(name: string): void {
    if (this.frozen.delete(name)) this.#deps.cluster.thaw(name)
  }

  #hookDisk(name: string, hookOf: (clock: Clock) => DiskHook): Heal | undefined {
    const { cluster } = this.#deps
    const disk = cluster.diskOf(name)
    const running = cluster.running.find((one) => one.name === name)
    if (disk === undefined || running === undefined) return undefined
    disk.hook = hookOf(running.clock)
    return () => void (disk.hook = undefined)
  }

  /** Shifts the wall clock temporarily. No guarantee may depend on it. */
  #wallClock({ other, flavour }: InjectedFault, name: string): Heal | undefined {
    const clock = this.#deps.cluster.running.find((one) => one.name === name)?.clock
    if (clock === undefined) return undefined
    clock.wallAheadMs = (flavour === 'drop' ? 1 : -1) * 10 ** (other + 1)
    return () => {
      clock.wallAheadMs = 0
    }
  }

  #thread(kind: 'thread-kill' | 'thread-freeze', name: string): Heal | undefined {
    const node = this.#deps.cluster.running.find((one) => one.name === name)
    const thread = node?.threads.alive[0]
    if (node === undefined || thread === undefined || this.frozen.has(name)) return undefined
    if (kind === 'thread-kill') {
      node.threads.kill(thread)
      return () => undefined
    }
    node.threads.freeze(thread)
    return () => node.threads.thaw(thread)
  }

  #side({ whom, other }: InjectedFault): string[] {
    const { names } = this.#deps
    const count = 1 + (other % Math.max(1, names.length - 1))
    return names.filter((_, index) => (index + whom) % names.length < count)
  }

  #otherThan(victim: string, { other }: InjectedFault): string {
    const others = this.#deps.names.filter((name) => name !== victim)
    return others[other % others.length] ?? ''
  }

  #leader(): string | undefined {
    const { cluster, names } = this.#deps
    const leads = cluster.running.find(({ cluster: own }) => own.councilClient.council.role === 'leader')
    const voterId = leads?.cluster.councilClient.council.leader
    return names.find((name) => voterIdOf(cluster.peerOf(name)) === voterId)
  }
}

/** Whether another node is in sync for every root and shard that this one is in sync for. */
function isMirrored({ running }: TestCluster, name: string): boolean {
  return running.every(({ cluster }) =>
    [...cluster.facts.replicaSets()].every(([, { inSync }]) => inSync.some((node) => node !== name)),
  )
}

function healTogether(heals: readonly (Heal | undefined)[]): Heal {
  return () => {
    for (const heal of heals) heal?.()
  }
}
