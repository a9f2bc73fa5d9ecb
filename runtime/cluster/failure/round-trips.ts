// Measures lasting delay on the links from a node to the voters.
//
// A heartbeat names the last heartbeat that its sender received, which bounds the round trip at no cost. Only while
// some peer's bound stays high does the node send pings, which give the exact times.
import { beatEveryMs, isTooFarToLead, leaseMsDefault } from './timing.ts'
import type { Clock } from '../../contracts/clock.ts'
import type { MemberNumber } from './suspicion.ts'

/** A link is as fast as the best of this many pings, so a retransmission or a large message does not count. */
const samplesKept = 15
const windowMs = samplesKept * beatEveryMs
/** The late heartbeats in a row that start the pings. */
const lateBeatsNeeded = 3

interface Link {
  lateBeats: number
  samplesMs: number[]
  sampledMs: number
}

export class RoundTrips {
  readonly #clock: Clock
  readonly #ping: (member: MemberNumber, onPong: () => void) => void
  readonly #links = new Map<MemberNumber, Link>()
  #pingsUntilMs = 0

  constructor(clock: Clock, ping: (member: MemberNumber, onPong: () => void) => void) {
    this.#clock = clock
    this.#ping = ping
  }

  /** 0 while all links are fast. Otherwise undefined until the peer has responded to enough pings. */
  to(member: MemberNumber): number | undefined {
    if (this.#clock.now() >= this.#pingsUntilMs) return 0
    const link = this.#links.get(member)
    if (link?.samplesMs.length !== samplesKept || this.#isStale(link)) return undefined
    return Math.round(Math.min(...link.samplesMs))
  }

  /** @param missingBeats how many of this node's heartbeats the member had not received when it sent its own */
  onHeartbeat(member: MemberNumber, missingBeats: number): void {
    const sentMs = this.#clock.now()
    const link = this.#links.get(member) ?? { lateBeats: 0, samplesMs: [], sampledMs: sentMs }
    this.#links.set(member, link)
    link.lateBeats = isTooFarToLead(missingBeats * beatEveryMs, leaseMsDefault) ? link.lateBeats + 1 : 0
    if (link.lateBeats >= lateBeatsNeeded) this.#pingsUntilMs = sentMs + windowMs
    if (sentMs >= this.#pingsUntilMs) return
    this.#ping(member, () => {
      const earlierMs = this.#isStale(link) ? [] : link.samplesMs
      link.sampledMs = this.#clock.now()
      link.samplesMs = [...earlierMs, link.sampledMs - sentMs].slice(-samplesKept)
    })
  }

  retain(members: readonly MemberNumber[]): void {
    for (const member of this.#links.keys()) if (!members.includes(member)) this.#links.delete(member)
  }

  #isStale({ sampledMs }: Link): boolean {
    return this.#clock.now() - sampledMs > windowMs
  }
}
