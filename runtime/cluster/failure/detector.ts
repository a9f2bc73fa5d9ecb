// The local failure detector: tracks peer health and produces suspicions.
import { heartbeatPeersOf } from './heartbeat-peers.ts'
import { EventLoopLag } from './event-loop-lag.ts'
import { PeerHealth } from './peer-health.ts'
import { Probes } from './probes.ts'
import { probeEveryMs } from './timing.ts'
import type { WatchedView } from './removal-coordinator.ts'
import type { Random } from '../../contracts/random.ts'
import type { FailureMessage } from './failure-message.ts'
import type { MemberNumber, Suspicion } from './suspicion.ts'

export interface FailureDetectorOptions {
  readonly self: MemberNumber
  readonly random: Random
  readonly send: (to: MemberNumber, message: FailureMessage) => void
}

export class FailureDetector {
  readonly lag: EventLoopLag = new EventLoopLag()
  readonly #self: MemberNumber
  readonly #probes: Probes
  readonly #send: (to: MemberNumber, message: FailureMessage) => void
  readonly #peers = new Map<MemberNumber, PeerHealth>()

  constructor({ self, random, send }: FailureDetectorOptions) {
    this.#self = self
    this.#send = send
    this.#probes = new Probes(random, send)
  }

  /** Peers that exchange heartbeats with this node. */
  get heartbeatPeers(): PeerHealth[] {
    return [...this.#peers.values()].filter(({ isMonitored: isNear }) => isNear)
  }

  peer(member: MemberNumber): PeerHealth | undefined {
    return this.#peers.get(member)
  }

  members(members: WatchedView['members'], nowMs: number): void {
    const living = new Set(members.map(({ member }) => member))
    for (const gone of this.#peers.keys()) {
      if (living.has(gone)) continue
      this.#peers.delete(gone)
      for (const peer of this.#peers.values()) peer.forget(gone)
    }
    for (const member of living) {
      if (member === this.#self || this.#peers.has(member)) continue
      this.#peers.set(member, new PeerHealth(member, this.lag.awakeMs(nowMs)))
    }
    const heartbeatPeers = heartbeatPeersOf(members, this.#self)
    for (const peer of this.#peers.values())
      peer.setMonitored(heartbeatPeers.has(peer.member), this.lag.awakeMs(nowMs))
  }

  heard(member: MemberNumber, nowMs: number): void {
    this.#peers.get(member)?.heard(this.lag.awakeMs(nowMs))
  }

  /** Handles a message. Any message proves that its sender is alive. */
  receive(from: MemberNumber, message: FailureMessage, nowMs: number): void {
    const peer = this.#peers.get(from)
    if (peer === undefined) return
    const awakeMs = this.lag.awakeMs(nowMs)
    peer.heard(awakeMs)
    switch (message.type) {
      case 'beat':
        peer.isActing = message.isActing
        return peer.beat(message.sequence, message.lagMs, awakeMs)
      case 'grant':
        return
      case 'probe':
        if (this.#peers.has(message.subject)) this.#probes.onProbe(from, message)
        return
      case 'ping':
        return this.#send(from, { type: 'pong', nonce: message.nonce })
      case 'pong':
        return this.#probes.onPong(from, message.nonce)
      case 'alive':
        this.#peers.get(message.subject)?.aliveAt(from, awakeMs)
    }
  }

  ping(member: MemberNumber, onPong: () => void): void {
    this.#probes.ping(member, onPong)
  }

  /** Resets silence timers after this node was isolated. */
  resetSilence(nowMs: number): void {
    for (const peer of this.#peers.values()) peer.resetSilence(this.lag.awakeMs(nowMs))
  }

  /**
   * Checks all heartbeat peers.
   * @returns whether a suspicion has begun or ended
   */
  check(nowMs: number): boolean {
    const awakeMs = this.lag.awakeMs(nowMs)
    let hasChanged = false
    for (const peer of this.heartbeatPeers) {
      if (peer.check(awakeMs) !== 'unchanged') hasChanged = true
      if (peer.isSuspected) this.#probe(peer, awakeMs)
    }
    return hasChanged
  }

  suspicions(nowMs: number): Suspicion[] {
    const awakeMs = this.lag.awakeMs(nowMs)
    const suspicions: Suspicion[] = []
    for (const peer of this.heartbeatPeers) {
      const suspicion = peer.suspicion(awakeMs)
      if (suspicion !== undefined) suspicions.push(suspicion)
    }
    return suspicions
  }

  #probe(peer: PeerHealth, awakeMs: number): void {
    if (awakeMs - peer.probedMs < probeEveryMs) return
    peer.probedMs = awakeMs
    const trusted = this.heartbeatPeers.filter((one) => !one.isSuspected)
    this.#probes.ask(
      peer.member,
      trusted.map(({ member }) => member),
    )
  }
}
