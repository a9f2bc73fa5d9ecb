// Sends an alert when a node or the healing loop cannot work or record. It uses no actor, quorum or database.
import { randomUUID } from 'node:crypto'
import { errorText } from '../../shared/values.ts'
import { AlertSender, alertmanagerRefreshMs } from './alert-sender.ts'
import { isSilenced } from './silences.ts'
import { keyOf } from '../finding.ts'
import { combine } from './notices.ts'
import type { AppClock } from 'troupe'
import type { Silence } from './silences.ts'
import type { Alert } from '../../shared/alerts/send.ts'
import type { AlertTarget } from '../../shared/alerts/targets.ts'
import type { Service } from '../service.ts'

/** Outage notices that a node keeps for a target that does not accept them. The oldest is dropped first. */
const outageNoticesMax = 20
/** The store is also unreachable during an ordinary failover, so it gets this many times `outageMs`. */
const storePatience = 3
const peerTimeoutMs = 2_000

/** A node that is `reporting` has delivered its alert, or is about to. */
type Role = 'unaffected' | 'affected' | 'reporting'

export class OutageWatch {
  readonly #service: Service
  readonly #sender: AlertSender
  readonly #queues: Map<AlertTarget, Alert[]>
  readonly #sending = new Set<AlertTarget>()
  readonly #clock: AppClock
  /** The alerts about problems without an incident, by their key. */
  readonly #unrecorded = new Map<string, Alert>()
  #nodeWorkedMs: number
  #storeAnsweredMs: number
  #isAsking = false
  #isElecting = false
  #outage: { readonly kind: string; readonly title: string } | undefined
  #firing: Alert | undefined
  #firedMs = 0
  #refreshedMs = 0
  #silences: readonly Silence[] = []

  constructor(service: Service) {
    this.#service = service
    this.#clock = service.app.clock
    this.#nodeWorkedMs = this.#clock.now()
    this.#storeAnsweredMs = this.#clock.now()
    this.#sender = new AlertSender(service)
    this.#queues = new Map(service.config.alerts.map((target) => [target, []]))
  }

  /** Whether this node and the store work. */
  get isWorking(): boolean {
    const { app, config } = this.#service
    return app.cluster.problem === undefined && this.#clock.now() - this.#storeAnsweredMs < config.outageMs
  }

  /** Runs until the app stops. */
  start(): void {
    const { app, config, peers } = this.#service
    peers.provide('outage-role', () => this.#role())
    if (this.#queues.size + config.heartbeat.length === 0) return
    app.every(config.intervalMs, 'check for an outage', () => this.#check())
  }

  #check(): void {
    const { app, node, config } = this.#service
    const { problem } = app.cluster
    const nowMs = this.#clock.now()
    if (problem === undefined) this.#nodeWorkedMs = nowMs
    void this.#askStore()
    const silentMs = nowMs - this.#storeAnsweredMs
    if (this.isWorking) this.#outage = undefined
    else if (problem !== undefined && nowMs - this.#nodeWorkedMs > config.outageMs)
      this.#outage = { kind: 'node-unavailable', title: `The node ${node.name} is unavailable: ${problem}` }
    else if (silentMs > storePatience * config.outageMs)
      this.#outage = {
        kind: 'healing-unavailable',
        title: `Healing is unavailable on ${node.name}: its store does not respond`,
      }
    if (this.#firing === undefined) void this.#elect()
    else if (this.#outage === undefined) this.#resolve(this.#firing)
    else if (nowMs - this.#refreshedMs > alertmanagerRefreshMs) this.#refresh(this.#firing)
    this.#reportUnrecorded()
    for (const [target, queue] of this.#queues) void this.#flush(target, queue)
  }

  /** Problems that appear together share an alert, which ends when each has ended or has an incident. */
  #reportUnrecorded(): void {
    const problems = this.#service.isLeader ? this.#service.unrecorded : []
    const added = problems.filter(
      (cause) =>
        cause.severity !== 'info' &&
        !this.#unrecorded.has(keyOf(cause)) &&
        !isSilenced(this.#silences, cause, this.#clock.wall()),
    )
    if (added.length > 0) {
      const text = 'Too many incidents are open to record or repair this problem.'
      const alerts = added.map(({ summary: title, severity }): Alert => ({
        id: `unrecorded-${randomUUID().slice(-12)}`,
        status: 'firing',
        title,
        text,
        severity,
        source: 'healing',
      }))
      const alert = combine(alerts)
      for (const cause of added) this.#unrecorded.set(keyOf(cause), alert)
      this.#enqueue(alert)
    }
    const lasting = new Set(problems.map(keyOf))
    for (const [key, alert] of this.#unrecorded) {
      if (!lasting.has(key)) this.#unrecorded.delete(key)
      if (!this.#unrecorded.values().some((other) => other === alert))
        this.#enqueue({ ...alert, status: 'resolved' })
    }
  }

  #role(): Role {
    if (this.#firing === undefined)
      return this.#outage === undefined || this.#isSilenced ? 'unaffected' : 'affected'
    // A node that cannot deliver its alert leaves the outage to the next one.
    const isFailing = this.#queues.values().some((queue) => queue.length > 0)
    return isFailing && this.#clock.now() - this.#firedMs > this.#service.config.outageMs / 2
      ? 'unaffected'
      : 'reporting'
  }

  get #isSilenced(): boolean {
    return isSilenced(
      this.#silences,
      { kind: this.#outage?.kind ?? '', subject: this.#service.node.name },
      this.#clock.wall(),
    )
  }

  /** Of the affected nodes that reach each other, the one with the first name reports for all. */
  async #elect(): Promise<void> {
    if (this.#isElecting || this.#role() !== 'affected') return
    const { peers, node } = this.#service
    this.#isElecting = true
    const others = await Promise.all(
      peers.names.map(async (name) => {
        const answer = this.#clock.withTimeout(peerTimeoutMs, () => peers.call<Role>(name, 'outage-role'))
        return { name, role: await answer.catch(() => undefined) }
      }),
    )
    this.#isElecting = false
    const isCovered = others.some(
      ({ name, role }) => role === 'reporting' || (role === 'affected' && name < node.name),
    )
    if (!isCovered && this.#outage !== undefined) this.#fire(this.#outage.kind, this.#outage.title)
  }

  #refresh(firing: Alert): void {
    this.#refreshedMs = this.#clock.now()
    for (const [{ type }, queue] of this.#queues)
      if (type === 'alertmanager' && queue.length === 0) queue.push(firing)
  }

  async #askStore(): Promise<void> {
    const { store, config } = this.#service
    if (this.#isAsking || this.#clock.now() - this.#storeAnsweredMs < config.outageMs / 2) return
    this.#isAsking = true
    try {
      this.#silences = [...(await store.view()).silences.values()]
      this.#storeAnsweredMs = this.#clock.now()
    } catch (error) {
      this.#service.warn('Cannot reach the healing store', errorText(error))
    } finally {
      this.#isAsking = false
    }
  }

  #fire(kind: string, title: string): void {
    const { name } = this.#service.node
    this.#firing = {
      id: `outage-${name}-${randomUUID().slice(-12)}`,
      status: 'firing',
      title,
      text: 'Other nodes that are affected and reach this one send no alert. Incidents may be neither recorded nor repaired until this ends. Run "troupe doctor".',
      severity: 'critical',
      source: 'healing',
      details: { kind, subject: name, node: name },
      labels: { alertname: kind, subject: name, severity: 'critical' },
    }
    this.#firedMs = this.#clock.now()
    this.#refreshedMs = this.#firedMs
    this.#enqueue(this.#firing)
  }

  #resolve(firing: Alert): void {
    this.#firing = undefined
    this.#enqueue({ ...firing, status: 'resolved', text: 'The node and the healing store work again.' })
  }

  #enqueue(alert: Alert): void {
    for (const queue of this.#queues.values())
      if (queue.push(alert) > outageNoticesMax)
        this.#service.warn('Dropping an undelivered alert', queue.shift()?.title ?? '')
  }

  async #flush(target: AlertTarget, queue: Alert[]): Promise<void> {
    const [alert] = queue
    if (alert === undefined || this.#sending.has(target)) return
    this.#sending.add(target)
    if ((await this.#sender.send(target, alert)) && queue[0] === alert) queue.shift()
    this.#sending.delete(target)
  }
}
