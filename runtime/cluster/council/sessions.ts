// Replicated client sessions that deduplicate each member's proposals.
import { BoundedMap } from '../../base/bounded-map.ts'
import type { ByteReader } from '../../base/bytes/byte-reader.ts'
import type { ByteWriter } from '../../base/bytes/byte-writer.ts'
import type { Proposal } from '../raft/entry.ts'

/** Members whose proposals are remembered. */
export const sessionsMax = 4_096
/** Proposals of one member that are remembered at once. */
export const sessionWindowMax = 8_192

interface Session {
  /** All proposals below this counter are finished. */
  floor: number
  /** Applied, and not below the floor. */
  readonly applied: Set<number>
}

export class Sessions {
  /** In LRU order, which is the same on all nodes because they apply the same log. */
  readonly #sessions = new BoundedMap<number, Session>(sessionsMax)

  get size(): number {
    return this.#sessions.size
  }

  has(member: number, counter: number): boolean {
    const session = this.#sessions.get(member)
    return session !== undefined && (counter < session.floor || session.applied.has(counter))
  }

  /** The highest counter that a member has used, or 0. */
  lastCounter(member: number): number {
    const session = this.#sessions.get(member)
    return session === undefined ? 0 : Math.max(session.floor - 1, ...session.applied)
  }

  /** Rule 36. @returns false if the proposal is a duplicate or was abandoned */
  take({ member, counter, settled }: Proposal): boolean {
    const session = this.#used(member)
    const isNew = counter >= session.floor && !session.applied.has(counter)
    if (isNew) session.applied.add(counter)
    if (settled > session.floor) this.#raise(session, Math.min(settled, counter))
    if (session.applied.size > sessionWindowMax) this.#raise(session, Math.min(...session.applied) + 1)
    return isNew
  }

  write(to: ByteWriter): void {
    to.number(this.#sessions.size)
    for (const [member, { floor, applied }] of this.#sessions) {
      to.number(member).number(floor)
      to.numbers([...applied])
    }
  }

  /** Replaces all sessions with serialized ones. */
  read(from: ByteReader): void {
    this.#sessions.clear()
    const count = from.number(sessionsMax)
    for (let i = 0; i < count && from.isGood; i++) {
      const member = from.number()
      const floor = from.number()
      this.#sessions.set(member, { floor, applied: new Set(from.numbers(sessionWindowMax)) })
    }
  }

  #used(member: number): Session {
    const session = this.#sessions.get(member) ?? { floor: 0, applied: new Set<number>() }
    this.#sessions.refresh(member, session)
    return session
  }

  #raise(session: Session, floor: number): void {
    session.floor = floor
    for (const counter of session.applied) if (counter < floor) session.applied.delete(counter)
  }
}
