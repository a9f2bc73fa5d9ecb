// Sends WebSocket clients to other nodes. Those of a stopping or sick node are told to move, which fails no request.
// Those of a node that cannot serve at all are disconnected, which also works for clients of older releases.
import { setTimeout as sleep } from 'node:timers/promises'
import { sickMemberOf } from '../../runtime/cluster/state/sick-member.ts'
import type { Cluster } from '../cluster/cluster.ts'

/** An election or a short pause is over sooner. */
const unableForMs = 3_000
const checkEveryMs = 250
/** Clients are told one after another, so that they do not all arrive at the other nodes in the same instant. */
const spread = { perClientMs: 5, longestMs: 3_000 }
/** After this time, a client that has not moved is disconnected as soon as it has no request in progress. */
const moveGraceMs = 1_500
const pollMs = 20

export interface ReleasedSession {
  /** Whether it has used an app. An operator's socket stays, because it shows what is wrong with this node. */
  readonly hasAppTraffic: boolean
  readonly isIdle: boolean
  /** Its client has moved, but still needs the seats and subscriptions here. */
  readonly isHandingOver?: boolean
  /** Makes its heartbeats ask the client to move. */
  setLeaving(isLeaving: boolean): void
  /** Starts no further request, tells the client which ones have started, and closes the socket. */
  disconnect(reason: string): void
}

export class ClientRelease {
  readonly sessions: Set<ReleasedSession> = new Set()
  readonly #cluster: Cluster | undefined
  #timer: NodeJS.Timeout | undefined
  /** Checks are counted, so that a pause of this process does not count as time without a lease. */
  #unableChecks = 0
  #stragglersUntilMs = 0
  #phase: 'serving' | 'sick' | 'stopping' = 'serving'

  constructor(cluster: Cluster | undefined) {
    this.#cluster = cluster
    if (cluster !== undefined) this.#timer = setInterval(() => this.#check(cluster), checkEveryMs).unref()
  }

  /** Whether a client that is leaving another node should come here. */
  get welcomesMoves(): boolean {
    return this.#phase === 'serving' && (this.#cluster?.health.status ?? 'ok') === 'ok'
  }

  /** A client that cannot move and is never idle is served for a while, even after the port has closed. */
  get servesStragglers(): boolean {
    return performance.now() < this.#stragglersUntilMs
  }

  get isStopping(): boolean {
    return this.#phase === 'stopping'
  }

  /** For a stop. Resolves once all clients have had the time to move; those that stay are disconnected when idle. */
  async releaseAll(withinMs: number): Promise<void> {
    const untilMs = performance.now() + withinMs
    this.#phase = 'stopping'
    this.#stragglersUntilMs = untilMs + withinMs
    clearInterval(this.#timer)
    await this.#spreadOver([...this.sessions], withinMs / 2, (session) => session.setLeaving(true))
    const graceEndMs = Math.min(untilMs, performance.now() + moveGraceMs)
    while (this.sessions.size > 0 && performance.now() < graceEndMs) await sleep(pollMs)
    await this.finishHandovers(untilMs - performance.now())
    await this.#spreadOver([...this.sessions], untilMs - performance.now(), disconnectIfIdle)
    this.#timer = setInterval(() => this.sessions.forEach(disconnectIfIdle), pollMs).unref()
  }

  /** Waits until the clients that have moved need nothing here. Returns how many still do. */
  async finishHandovers(withinMs: number): Promise<number> {
    const untilMs = performance.now() + withinMs
    const unfinished = (): number => [...this.sessions].filter((one) => one.isHandingOver === true).length
    while (unfinished() > 0 && performance.now() < untilMs) await sleep(pollMs)
    return unfinished()
  }

  close(): void {
    clearInterval(this.#timer)
  }

  #check(cluster: Cluster): void {
    const wasSick = this.#phase === 'sick'
    const isSick = sickMemberOf(cluster.facts) === cluster.member
    this.#phase = isSick ? 'sick' : 'serving'
    const isUnable =
      ['frozen', 'impaired', 'failed'].includes(cluster.health.status) && cluster.othersMayServe
    this.#unableChecks = isUnable ? this.#unableChecks + 1 : 0
    const mustDisconnect = this.#unableChecks * checkEveryMs >= unableForMs
    if (!mustDisconnect && !isSick && !wasSick) return
    for (const session of this.sessions.values().filter(({ hasAppTraffic }) => hasAppTraffic)) {
      if (mustDisconnect) session.disconnect('the node cannot serve')
      else session.setLeaving(isSick)
    }
  }

  async #spreadOver(
    sessions: readonly ReleasedSession[],
    withinMs: number,
    act: (session: ReleasedSession) => void,
  ): Promise<void> {
    const sinceMs = performance.now()
    const stepMs = Math.min(spread.perClientMs, Math.min(withinMs, spread.longestMs) / sessions.length)
    for (const [index, session] of sessions.entries()) {
      const aheadMs = sinceMs + index * stepMs - performance.now()
      if (aheadMs >= 1) await sleep(aheadMs)
      act(session)
    }
  }
}

function disconnectIfIdle(session: ReleasedSession): void {
  if (session.isIdle) session.disconnect('the node is stopping')
}

/** An operator's command concerns the node that it was sent to, and its stream, such as a log, may never end. */
export function isForUsers({ role }: { readonly role?: string | undefined }): boolean {
  return role === 'public' || role === 'user'
}
