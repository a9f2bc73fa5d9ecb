// Stops a node in named stages, on its own clock; docs/internals/handoff.md gives the reasons for their order.
import { pause } from '../../../runtime/time/pause.ts'
import { expired, within } from '../../../runtime/time/timeout.ts'
import { handoffRetryMs } from '../../hosting/shard-handoff/timings.ts'
import { unfinishedWork } from '../../hosting/threads/unfinished-work.ts'
import { budgetsWithin, budgetsWithoutTimeout, withoutWaits } from './budgets.ts'
import { drainBeforeShutdown, hasConnectedTarget } from './drain.ts'
import { pollUntil } from './poll.ts'
import { JointStop } from './joint-stop.ts'
import { hasFloor } from '../../../runtime/cluster/state/replicas/redundancy.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Runtime } from '../../../runtime/runtime.ts'
import type { Cluster } from '../cluster.ts'
import type { EntityManager } from '../../hosting/entities/entity-manager.ts'
import type { ThreadCoordinator } from '../../hosting/thread-coordinator.ts'
import type { Budgets, Surroundings } from './budgets.ts'
import type { ClientMoves } from './client-moves.ts'
import type { DrainLimits } from './drain.ts'
import type { RequestGate } from './request-gate.ts'

const threadTimeoutMs = 500
export const namesPerLogLine = 50

export interface StoppingNode {
  readonly name: string
  readonly stopTimeoutMs: number | undefined
  readonly runtime: Runtime
  readonly cluster: Cluster | undefined
  readonly coordinator: ThreadCoordinator | undefined
  readonly entityManager: EntityManager
}

export interface StoppingService {
  readonly gate: RequestGate
  readonly clients: ClientMoves
  closePort(): Promise<void>
  /** Waits for the requests of the nodes that stop together with this one, which need its shards. */
  readonly untilSiblingsDrained?: (() => Promise<void>) | undefined
}

export class Shutdown {
  readonly #node: StoppingNode
  readonly #clock: Clock
  readonly #sinceMs: number
  readonly #joint: JointStop | undefined
  #around: Surroundings = { hasSuccessor: false, hasSockets: false, hasSiblings: false }
  #draining: Promise<void> | undefined
  #waitingSinceMs: number | undefined

  /** The node's stop timeout starts now. */
  constructor(node: StoppingNode) {
    this.#node = node
    this.#clock = node.runtime.host.clock
    this.#sinceMs = this.#clock.now()
    const { cluster } = node
    if (cluster !== undefined && hasFloor(cluster.facts)) this.#joint = new JointStop(cluster, this.#clock)
    this.#stage('workMs', (ms) => node.cluster?.shardHandoff.finishWorkBy(this.#sinceMs + ms))
  }

  /** The stages of a service, which precede its node's. @returns how many requests and clients' moves did not finish */
  async stopService(service: StoppingService): Promise<number> {
    const { gate, clients, untilSiblingsDrained } = service
    const { cluster } = this.#node
    this.#around = {
      hasSuccessor: cluster !== undefined && hasConnectedTarget(cluster) && this.#joint?.endsQuorum !== true,
      hasSockets: clients.sessions.size > 0,
      hasSiblings: untilSiblingsDrained !== undefined,
    }
    // When all nodes stop, they wait for this one with closed ports, so one busy client would keep all others out.
    const mayServeStragglers = (): boolean => cluster !== undefined && hasConnectedTarget(cluster)
    const moved = this.#stage('clientsMs', (ms) => clients.moveAll(ms, mayServeStragglers))
    const left = this.#stage('openPortMs', (ms) => this.#drainAndClosePort(service, moved, ms)) ?? moved
    if (left !== undefined) await left
    const finishRequests = this.#refuseRequests(gate)
    await this.#stage('keptShardsMs', async (ms) => {
      await within(this.#clock, { ms }, finishRequests().then(untilSiblingsDrained))
      void this.#drainOnce()
    })
    const unfinished = await finishRequests()
    // A seat moves only when its room has handled the earlier messages, which can take as long as any request.
    return unfinished + ((await this.#stage('workMs', (ms) => clients.finishMoves(ms))) ?? 0)
  }

  async stopNode(stopApps: (untilMs: number) => Promise<void> | undefined): Promise<void> {
    const { cluster, coordinator, runtime } = this.#node
    const stages = {
      drain: () => this.#drainOnce(),
      'finish work': () => this.#stage('workMs', () => this.#finishWork()),
      'drain overdue work': () => this.#stage('overdueDrain', (limits) => this.#drain(limits)),
      'stop apps': () => this.#stage('hooksMs', (ms) => stopApps(this.#clock.now() + ms)),
      'drain after the apps': () => this.#stage('drainAfterHooks', (limits) => this.#drain(limits)),
      'let other stopping nodes drain': () => this.#joint?.awaitOthers('draining', this.#budgets.requestsMs),
      'keep the names of roots': () => cluster?.beginLeave(),
      'settle moves': () => this.#stage('movesMs', (ms) => this.#settleMoves(ms)),
      'kill overdue work': () => this.#stage('workMs', (ms) => this.#unfinished(ms === 0)),
      'stop actors': () => (coordinator ?? runtime).stop(),
      'serve other stopping nodes': () => this.#joint?.awaitOthers('stopping', this.#budgets.requestsMs),
      'leave the cluster': () => cluster?.leave(),
    }
    for (const stage of Object.values(stages)) {
      // Skipped stages take no turn, so a plain node has begun to stop its actors when `stop` returns.
      const running = stage()
      if (running !== undefined) await running
    }
  }

  get #budgets(): Budgets {
    const { stopTimeoutMs } = this.#node
    if (stopTimeoutMs === undefined) return budgetsWithoutTimeout(this.#around)
    const budgets = budgetsWithin(stopTimeoutMs, this.#clock.now() - this.#sinceMs, this.#around)
    return this.#joint?.isStranded === true ? withoutWaits(budgets) : budgets
  }

  /** Runs a stage with its budget, or skips it if it has none. */
  #stage<K extends keyof Budgets, R>(name: K, run: (budget: NonNullable<Budgets[K]>) => R): R | undefined {
    const budget = this.#budgets[name]
    return budget === undefined ? undefined : run(budget)
  }

  /** Shards with long work move later, since a request that arrives just before the deadline could not finish. */
  async #drainAndClosePort(service: StoppingService, moved: unknown, ms: number): Promise<void> {
    // This node's requests may need handlers that no other node has, so it keeps its shards until they are done.
    const lacking = (await this.#node.cluster?.catalogs.whichPeersLackHandlers()) ?? []
    const keepsShards = this.#around.hasSiblings || (lacking.length > 0 && !lacking.includes(false))
    if (!keepsShards) await within(this.#clock, { ms }, Promise.resolve(this.#drainOnce()))
    await moved
    await service.closePort()
  }

  /** @returns a function that waits for the requests in progress, and counts those that did not finish in time */
  #refuseRequests(gate: RequestGate): () => Promise<number> {
    const { requestsMs, workMs } = this.#budgets
    const [untilMs, awaitsStreams] = [this.#clock.now() + requestsMs, workMs !== undefined]
    const unfinished = (): number => gate.counts.active + (awaitsStreams ? gate.socketStreams : 0)
    gate.enter(awaitsStreams ? 'refusing' : 'ending')
    return async () => {
      await pollUntil(this.#clock, () => unfinished() === 0, untilMs - this.#clock.now())
      gate.enter('ending')
      return unfinished()
    }
  }

  /** Moves shards and roots away as their work ends. The node serves meanwhile. */
  #drainOnce(): Promise<void> | undefined {
    return (this.#draining ??= this.#stage('drain', (limits) => this.#drain(limits)))
  }

  #drain(limits: DrainLimits): Promise<void> | undefined {
    const { cluster } = this.#node
    if (cluster === undefined || this.#joint?.endsQuorum === true) return undefined
    return drainBeforeShutdown({
      ...limits,
      cluster,
      clock: this.#clock,
      hasRootInTransit: () => this.#hasRootInTransit,
      owesReplies: () => this.#owesReplies,
    })
  }

  /** Resolves when the running work has ended, or else logs it at the deadline. */
  async #finishWork(): Promise<void> {
    const { name, runtime, cluster, stopTimeoutMs } = this.#node
    let unfinished = await this.#unfinished(false)
    // A node that is no member has lost its actors.
    while (unfinished.length > 0 && this.#budgets.workMs !== 0 && cluster?.member !== 0) {
      await pause(this.#clock, handoffRetryMs)
      unfinished = await this.#unfinished(false)
    }
    if (this.#budgets.workMs === 0 && this.#owesReplies)
      unfinished.push('replies that pass through this node')
    for (let at = 0; at < unfinished.length; at += namesPerLogLine) {
      const names = unfinished.slice(at, at + namesPerLogLine).join(', ')
      const message = `The stop timeout of ${stopTimeoutMs} ms interrupts ${names}`
      runtime.host.events.log('warn', { path: name }, message)
    }
  }

  /** A captured root moves away, or resumes in time to stop with the others. Later it could run beside its successor. */
  #settleMoves(ms: number): Promise<void> | undefined {
    const { cluster, coordinator } = this.#node
    if (cluster === undefined || coordinator === undefined) return undefined
    const { rootHost } = coordinator
    const isSettled = (): boolean => rootHost.detachedRoots.size === 0
    if (isSettled()) return undefined
    return pollUntil(this.#clock, isSettled, ms).then(() => {
      for (const { captured } of rootHost.detachedRoots)
        cluster.warn(
          `Stopping before the move of "${captured.path}" is decided. If it fails, the mailbox is lost.`,
        )
      rootHost.discardDetachedRoots()
    })
  }

  get #hasRootInTransit(): boolean {
    const { cluster, coordinator } = this.#node
    if (cluster === undefined || coordinator === undefined) return false
    if (cluster.moves.arriving > 0) return true
    return [...coordinator.directory.homes.entries()].some(
      ({ isEntity, state }) => !isEntity && (state === 'starting' || state === 'moving'),
    )
  }

  get #owesReplies(): boolean {
    return this.#node.coordinator?.rootHost.endpoint.replies.hasPendingProxies === true
  }

  async #unfinished(isDue: boolean): Promise<string[]> {
    const { runtime, coordinator, entityManager } = this.#node
    const { clock } = runtime.host
    this.#waitingSinceMs ??= clock.now()
    const query = {
      waitedMs: clock.now() - this.#waitingSinceMs,
      entityTypes: entityManager.register.names,
      isDue,
    }
    const onWorkers = coordinator?.workerPool.members.map(async ({ id }) => {
      // A lost thread has no work.
      const asked = coordinator.call(id, 'unfinished-work', query).catch(() => [])
      const found = await within(clock, { ms: threadTimeoutMs }, asked)
      return found === expired ? ['a blocked worker thread'] : found
    })
    return [...unfinishedWork(runtime, query), ...(await Promise.all(onWorkers ?? [])).flat()]
  }
}
