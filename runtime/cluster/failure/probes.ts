// Indirect probing: asks peers to ping a suspected member, and serves their probes.
import { BoundedMap } from '../../base/bounded-map.ts'
import { probeHelpersMax } from './timing.ts'
import type { Random } from '../../contracts/random.ts'
import type { FailureMessage, Probe } from './failure-message.ts'
import type { MemberNumber } from './suspicion.ts'

/** Pending probes on behalf of peers; the oldest is dropped, and its sender retries. */
export const pingsMax = 256

interface PendingPing {
  readonly subject: MemberNumber
  onPong(): void
}

export class Probes {
  readonly #random: Random
  readonly #send: (to: MemberNumber, message: FailureMessage) => void
  /** By the nonce of the ping. */
  readonly #asked = new BoundedMap<number, PendingPing>(pingsMax)
  #nonce = 0
  /** Probes dropped at the limit. */
  dropped = 0

  constructor(random: Random, send: (to: MemberNumber, message: FailureMessage) => void) {
    this.#random = random
    this.#send = send
  }

  /** Probes through random helpers; the choice must not depend on the subject. */
  ask(subject: MemberNumber, helpers: readonly MemberNumber[]): void {
    const left = helpers.filter((helper) => helper !== subject)
    for (let count = 0; count < probeHelpersMax && left.length > 0; count++) {
      const [helper] = left.splice(this.#random.integer(left.length), 1)
      if (helper !== undefined) this.#send(helper, { type: 'probe', subject, nonce: ++this.#nonce })
    }
  }

  onProbe(asker: MemberNumber, { subject, nonce }: Probe): void {
    this.ping(subject, () => this.#send(asker, { type: 'alive', subject, nonce }))
  }

  ping(subject: MemberNumber, onPong: () => void): void {
    if (this.#asked.size === pingsMax) this.dropped++
    const own = ++this.#nonce
    this.#asked.set(own, { subject, onPong })
    this.#send(subject, { type: 'ping', nonce: own })
  }

  onPong(from: MemberNumber, nonce: number): void {
    const asked = this.#asked.get(nonce)
    if (asked === undefined || asked.subject !== from) return
    this.#asked.delete(nonce)
    asked.onPong()
  }
}
