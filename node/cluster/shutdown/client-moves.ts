// Sends WebSocket clients to other nodes. Those of a stopping or sick node are told to move, which fails no request.
// Those of a node that cannot serve at all are disconnected.
import { sickMemberOf } from '../../../runtime/cluster/state/sick-member.ts'
import { pause } from '../../../runtime/time/pause.ts'
import { AppClock } from '../../platform/app-clock.ts'
import { pollMs, pollUntil } from './poll.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { RequestGate } from './request-gate.ts'
import type { Cluster } from '../cluster.ts'

/** An election or a short pause is over sooner. */
const unableForMs = 3_000
const checkEveryMs = 250
/** Clients are told one after another, so that they do not all arrive at the other nodes in the same instant. */
const spread = { perClientMs: 5, longestMs: 3_000, share: 0.5 }
/** After this time, a client that has not moved is disconnected as soon as it has no request in progress. */
const moveGraceMs = 1_500

export interface MovableSession {
  /** Whether it has used an app. An operator's socket stays, because it shows what is wrong with this node. */
  readonly hasAppTraffic: boolean
  readonly isIdle: boolean
  /** Its client has moved, but still needs the seats and subscriptions here. */
  readonly isMoving?: boolean
  /** Makes its heartbeats ask the client to move. */
  setLeaving(isLeaving: boolean): void
  /** Starts no further request, tells the client which ones have started, and closes the socket. */
  disconnect(reason: string): void
}

export class ClientMoves {
  readonly sessions: Set<MovableSession> = new Set()
  readonly #gate: RequestGate
  readonly #clock: Clock
  readonly #cluster: Cluster | undefined
  #alarm: Alarm | undefined
  /** Checks are counted, so that a pause of this process does not count as time without a lease. */
  #unableChecks = 0
  #servesStragglers = (): boolean => false
  #isSick = false

  /** @param cluster is watched for this node's health */
  constructor(gate: RequestGate, clock: Clock, cluster?: Cluster) {
    this.#gate = gate
    this.#clock = clock
    this.#cluster = cluster
    if (cluster !== undefined) this.#repeat(checkEveryMs, () => this.#check(cluster))
  }

  /** Whether a client that is leaving another node should come here. A sick node is `draining`. */
  get welcomesMoves(): boolean {
    return (this.#cluster?.health.status ?? 'ok') === 'ok'
  }

  /** A client that cannot move and is never idle is served for a while, even after the port has closed. */
  get servesStragglers(): boolean {
    return this.#servesStragglers()
  }

  /**
   * For a stop. Resolves once all clients have had the time to move; those that stay are disconnected when idle.
   * @param mayServeStragglers while false, the new requests of those that stay are refused
   */
  async moveAll(withinMs: number, mayServeStragglers: () => boolean = () => true): Promise<void> {
    const untilMs = this.#clock.now() + withinMs
    const leftMs = (): number => untilMs - this.#clock.now()
    this.#gate.enter('leaving')
    this.#servesStragglers = () => this.#clock.now() < untilMs + withinMs && mayServeStragglers()
    this.#alarm?.cancel()
    await this.#spreadOver(spread.share * withinMs, (session) => session.setLeaving(true))
    await pollUntil(this.#clock, () => this.sessions.size === 0, Math.min(leftMs(), moveGraceMs))
    await this.finishMoves(leftMs())
    await this.#spreadOver(leftMs(), disconnectIfIdle)
    this.#repeat(pollMs, () => this.sessions.forEach(disconnectIfIdle))
  }

  /** Waits until the clients that have moved need nothing here. Returns how many still do. */
  async finishMoves(withinMs: number): Promise<number> {
    const unfinished = (): number => [...this.sessions].filter((one) => one.isMoving === true).length
    await pollUntil(this.#clock, () => unfinished() === 0, withinMs)
    return unfinished()
  }

  close(): void {
    this.#alarm?.cancel()
  }

  #repeat(everyMs: number, run: () => void): void {
    this.#alarm = new AppClock(this.#clock).after(everyMs, () => {
      this.#repeat(everyMs, run)
      run()
    })
  }

  #check(cluster: Cluster): void {
    const [wasSick, isSick] = [this.#isSick, sickMemberOf(cluster.facts) === cluster.member]
    this.#isSick = isSick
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

  async #spreadOver(withinMs: number, act: (session: MovableSession) => void): Promise<void> {
    const [sessions, sinceMs] = [[...this.sessions], this.#clock.now()]
    const stepMs = Math.min(spread.perClientMs, Math.min(withinMs, spread.longestMs) / sessions.length)
    for (const [index, session] of sessions.entries()) {
      const aheadMs = sinceMs + index * stepMs - this.#clock.now()
      if (aheadMs >= 1) await pause(this.#clock, aheadMs)
      act(session)
    }
  }
}

function disconnectIfIdle(session: MovableSession): void {
  if (session.isIdle) session.disconnect('the node is stopping')
}
