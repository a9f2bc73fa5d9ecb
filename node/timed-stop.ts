// The stages of a stop with a deadline: hand over to the other nodes, await the running work, and cut what remains.
import { Fault } from '../runtime/fault.ts'
import { pause } from '../runtime/scheduling/pause.ts'
import { expired, within } from '../runtime/scheduling/timeout.ts'
import { drainBeforeShutdown } from './cluster/moves/drain.ts'
import { unfinishedWork } from './threads/unfinished-work.ts'
import type { Runtime } from '../runtime/runtime.ts'
import type { Cluster } from './cluster/cluster.ts'
import type { EntityManager } from './entities/entity-manager.ts'
import type { ThreadCoordinator } from './threads/thread-coordinator.ts'

/** The `--stop-timeout` of `troupe serve` with compatibility 0.5. */
export const stopTimeoutMsDefault = 25_000
/** The shortest stop timeout. */
export const stopTimeoutMsMin = 1_000
/** The longest stop timeout. */
export const stopTimeoutMsMax = 3_600_000
/** The end of the timeout is kept for stopping the actors, leaving the cluster and closing the journal. */
const reserve = { share: 0.2, longestMs: 3_000 }
const pollMs = 50
const threadTimeoutMs = 500
const namesPerLogLine = 50

export interface StoppingNode {
  readonly name: string
  readonly runtime: Runtime
  readonly cluster: Cluster | undefined
  readonly coordinator: ThreadCoordinator | undefined
  readonly entityManager: EntityManager
}

export class TimedStop {
  readonly #node: StoppingNode
  readonly #timeoutMs: number
  readonly #reserveMs: number
  readonly #workUntilMs: number
  #handover: Promise<void> | undefined
  #waitingSinceMs: number | undefined

  /** The timeout starts now. */
  constructor(node: StoppingNode, timeoutMs: number) {
    this.#node = node
    this.#timeoutMs = timeoutMs
    this.#reserveMs = Math.min(reserve.longestMs, reserve.share * timeoutMs)
    this.#workUntilMs = node.runtime.host.clock.now() + timeoutMs - this.#reserveMs
    node.cluster?.shardHandoff.finishWorkBy(this.#workUntilMs)
  }

  /** How long running work may still take. */
  get leftMs(): number {
    return Math.max(0, this.#workUntilMs - this.#node.runtime.host.clock.now())
  }

  /** When the apps' `stop` hooks must have ended, on the node's clock. The rest of the reserve is for the node. */
  get hooksUntilMs(): number {
    return this.#workUntilMs + (2 * this.#reserveMs) / 3
  }

  /** Waits for a stage, but at most for that share of the remaining time. */
  async forShare(share: number, stage: Promise<unknown> | undefined): Promise<void> {
    if (stage !== undefined) await within(this.#node.runtime.host.clock, { ms: share * this.leftMs }, stage)
  }

  /** Moves shards and roots away as their work ends. The node serves meanwhile. Idempotent. */
  handOver(): Promise<void> {
    return (this.#handover ??= this.#drain(this.#workUntilMs))
  }

  /** Resolves when the running work has ended, or else logs it at the deadline. */
  async finishWork(): Promise<void> {
    const { name, runtime, cluster } = this.#node
    const { clock, events } = runtime.host
    await this.handOver()
    let unfinished = await this.#unfinished(false)
    // A node that is no member has lost its actors.
    while (unfinished.length > 0 && this.leftMs > 0 && cluster?.member !== 0) {
      await pause(clock, pollMs)
      unfinished = await this.#unfinished(false)
    }
    if (this.leftMs === 0 && owesReplies(this.#node.coordinator))
      unfinished.push('replies that pass through this node')
    for (let at = 0; at < unfinished.length; at += namesPerLogLine) {
      const names = unfinished.slice(at, at + namesPerLogLine).join(', ')
      const message = `The stop timeout of ${this.#timeoutMs} ms interrupts ${names}`
      events.emit('log', { path: name }, { level: 'warn', message })
    }
    if (this.leftMs > 0) return
    cluster?.shardHandoff.forceAfter(0)
    await this.#drain(this.#workUntilMs + this.#reserveMs / 3)
  }

  /** Call once stopped roots keep their names, so that those which are killed start elsewhere. */
  async killOverdue(): Promise<void> {
    await this.#unfinished(this.leftMs === 0)
  }

  async #drain(untilMs: number): Promise<void> {
    const { cluster, coordinator, runtime } = this.#node
    if (cluster !== undefined)
      await drainBeforeShutdown(cluster, runtime.host.clock, () => owesReplies(coordinator), untilMs)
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

/** Whether replies still have to pass through this node. */
export function owesReplies(coordinator: ThreadCoordinator | undefined): boolean {
  return coordinator?.rootHost.endpoint.replies.hasPendingProxies === true
}

/** @throws {Fault} `config-invalid` */
export function checkStopTimeout(timeoutMs: number | undefined): void {
  if (timeoutMs === undefined) return
  if (typeof timeoutMs === 'number' && timeoutMs >= stopTimeoutMsMin && timeoutMs <= stopTimeoutMsMax) return
  throw new Fault(
    'config-invalid',
    `Cannot use a stopTimeoutMs of ${String(timeoutMs)}: expected ${stopTimeoutMsMin} to ${stopTimeoutMsMax} ms`,
    { hint: 'Choose a little less than the time after which the process is killed.' },
  )
}
