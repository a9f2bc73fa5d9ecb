// Maintains this node's relay reservations and replaces lost ones.
import { backoffMs } from '../../../runtime/time/backoff.ts'
import { withPeer } from '../node-address.ts'
import type { Listener, Transport, Upgrader } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { PeerId } from '../../../runtime/contracts/transport.ts'

/** Relays at which a node has a reservation. With two, it stays reachable when one relay fails. */
export const relayReservationsMax: number = 2
/** The shortest and longest wait before a node tries a failed relay again, in milliseconds. */
export const relayRetryMsBounds: readonly [number, number] = [500, 30_000]

export interface ReservationsInit {
  readonly circuits: Transport
  readonly upgrader: Upgrader
  readonly relays: readonly Multiaddr[]
  readonly self: PeerId
  readonly clock: Clock
  readonly random: Random
  changed(): void
}

type ReservationState = 'free' | 'asking' | 'held' | 'resting'

interface Reservation {
  readonly relay: Multiaddr
  readonly listener: Listener
  state: ReservationState
  failures: number
  alarm: Alarm | undefined
}

export class RelayReservations {
  readonly #init: ReservationsInit
  readonly #reservations: readonly Reservation[]
  #isOver = false

  constructor(init: ReservationsInit) {
    this.#init = init
    this.#reservations = init.relays.map((relay) => this.#createReservation(relay))
  }

  /** This node's relayed addresses: for each relay, the configured address, then those the relay advertises. */
  get addresses(): readonly Multiaddr[] {
    const held = this.#reservations.filter(({ state }) => state === 'held')
    const found = held.flatMap(({ relay, listener }) =>
      [relay.encapsulate('/p2p-circuit')].concat(listener.getAddrs()),
    )
    const whole = found.map((address) => withPeer(address, this.#init.self))
    return [...new Map(whole.map((address) => [address.toString(), address])).values()]
  }

  /** Resolves when the initial reservation attempts have succeeded or failed. */
  async start(): Promise<void> {
    await Promise.all(this.#fill())
  }

  close(): void {
    this.#isOver = true
    for (const reservation of this.#reservations) reservation.alarm?.cancel()
  }

  #fill(): Promise<void>[] {
    if (this.#isOver) return []
    const taken = this.#reservations.filter(({ state }) => state === 'held' || state === 'asking').length
    const free = this.#reservations.filter(({ state }) => state === 'free')
    return free
      .slice(0, Math.max(0, relayReservationsMax - taken))
      .map(async (reservation) => await this.#reserve(reservation))
  }

  async #reserve(reservation: Reservation): Promise<void> {
    reservation.state = 'asking'
    try {
      await reservation.listener.listen(reservation.relay.encapsulate('/p2p-circuit'))
      reservation.state = 'held'
      reservation.failures = 0
      this.#init.changed()
    } catch {
      this.#backOff(reservation)
    }
    await Promise.all(this.#fill())
  }

  #backOff(reservation: Reservation): void {
    const { clock, random } = this.#init
    const [least, most] = relayRetryMsBounds
    reservation.failures++
    reservation.state = 'resting'
    const waitMs = backoffMs(least, reservation.failures - 1, most) * (0.5 + random.next() / 2)
    reservation.alarm = clock.alarm(clock.now() + waitMs, () => {
      reservation.state = 'free'
      void Promise.all(this.#fill())
    })
  }

  #createReservation(relay: Multiaddr): Reservation {
    const { circuits, upgrader } = this.#init
    const listener = circuits.createListener({ upgrader })
    const reservation: Reservation = { relay, listener, state: 'free', failures: 0, alarm: undefined }
    // The event fires both when a reservation is made and when it is lost.
    listener.addEventListener('listening', () => {
      if (reservation.state !== 'held' || this.#isOver || listener.getAddrs().length > 0) return
      this.#backOff(reservation)
      this.#init.changed()
      void Promise.all(this.#fill())
    })
    return reservation
  }
}
