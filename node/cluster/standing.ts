// This process's membership lifecycle: member number, lease, and rejoining after removal.
import { decisionOf } from './removal.ts'
import { Fault } from '../../runtime/fault.ts'
import { languageKnown } from '../../actors/cluster/state/language.ts'
import { journalless } from '../../actors/cluster/state/member.ts'
import { joinRetryMs, Membership } from './membership.ts'
import { pause } from '../../runtime/pause.ts'
import { Vigil } from './vigil.ts'
import type { Agreement } from './agreement.ts'
import type { ClusterParts } from './cluster-parts.ts'
import type { EventKind } from '../../runtime/event-log.ts'
import type { FailureDecision } from '../../actors/cluster/failure/decision.ts'
import type { Random } from '../../runtime/random.ts'

export interface StandingParts extends Pick<
  ClusterParts,
  'clock' | 'random' | 'name' | 'kind' | 'labels' | 'transport' | 'definitions' | 'runtime'
> {
  readonly agreement: Agreement
  /** Whether no peer is connected. */
  isAlone(): boolean
  /** Best-effort send of a failure-detector message. */
  say(member: number, bytes: Uint8Array): void
  /** This process has joined with the given member number. */
  became(number: number): void
  /** Resolves once this node is ready for the roots that were waiting for it. */
  returned(): Promise<void>
  /** The lease was extended or has expired. */
  leaseChanged(): void
  /** This process was removed and its actors reassigned. */
  expelled(): void
  note(kind: EventKind, detail?: unknown): void
}

export class Standing {
  readonly #parts: StandingParts
  readonly #membership: Membership
  #vigil: Vigil | undefined = undefined
  #uid: string
  #member = 0
  #isLeaving = false

  constructor(parts: StandingParts) {
    this.#parts = parts
    this.#uid = newUid(parts.random)
    this.#membership = this.#makeMembership(parts)
  }

  /** This node's member number, or 0 if it is not a member. */
  get member(): number {
    return this.#member
  }

  /** Random process id, regenerated after each removal. */
  get uid(): string {
    return this.#uid
  }

  /** Definitions this node can host, as `name@version`. Durable ones require a journal. */
  get hosts(): string[] {
    const loaded = this.#parts.definitions.list().map(({ definition }) => definition)
    const able = this.#hasJournal ? loaded : loaded.filter(({ isDurable }) => !isDurable)
    return able.map(({ name, version }) => `${name}@${version}`)
  }

  get #hasJournal(): boolean {
    return this.#parts.runtime.host.durability !== undefined
  }

  get vigil(): Vigil | undefined {
    return this.#vigil
  }

  /** Whether this node holds a valid lease. */
  get mayAct(): boolean {
    return this.#vigil?.sentinel.lease.isValid === true
  }

  /** Lease expiry on the local clock; -Infinity without a valid lease. */
  get untilMs(): number {
    return this.mayAct ? (this.#vigil?.sentinel.lease.untilMs ?? -Infinity) : -Infinity
  }

  /** While leaving, stopped roots keep their names so that other nodes take them over. */
  get isLeaving(): boolean {
    return this.#isLeaving
  }

  /**
   * Joins with a new member number.
   * @throws {Fault} those of `Membership.join`
   */
  async enter(): Promise<void> {
    const number = await this.#membership.join()
    if (this.#isLeaving) return
    this.#become(number)
    await this.#parts.returned()
    await this.#membership.up(number)
  }

  beginLeave(): void {
    this.#isLeaving = true
  }

  async leave(): Promise<void> {
    this.#isLeaving = true
    if (this.#member !== 0) await this.#membership.leave(this.#member)
  }

  close(): void {
    this.#isLeaving = true
    this.#membership.close()
    this.#vigil?.close()
  }

  /** Gives up the lease after the local council replica has failed. */
  stopped(fault: Error): void {
    this.#vigil?.close()
    this.#parts.leaseChanged()
    this.#parts.note('council-stopped', fault)
  }

  /** Treats rejection by a majority of peers as removal, unless the lease is still valid. */
  outcast(why: Fault): void {
    if (this.#member !== 0 && !this.mayAct) this.expel(why)
  }

  /** Handles removal: drops local actors and rejoins with a new identity. */
  expel(why?: Fault): void {
    const { note, random, expelled } = this.#parts
    this.#vigil?.close()
    this.#vigil = undefined
    this.#member = 0
    note('node-expelled', why)
    expelled()
    if (this.#isLeaving) return
    this.#uid = newUid(random)
    void this.#enterAgain()
  }

  /** Retries until it succeeds or the node is revoked or leaving. */
  async #enterAgain(): Promise<void> {
    const { clock, note } = this.#parts
    while (!this.#isLeaving) {
      try {
        await this.enter()
        return
      } catch (fault) {
        const code = Fault.is(fault) ? fault.code : undefined
        if (code !== 'member-ended') note('node-expelled', fault)
        if (code === 'member-revoked') return
        await pause(clock, joinRetryMs)
        // Removed again before learning that the join succeeded: start over.
        if (code === 'member-ended') return this.expel(fault as Fault)
      }
    }
  }

  /** Publishes this node's addresses. @returns false if the update may be lost */
  async readdress(): Promise<boolean> {
    if (this.#member === 0) return true
    const { agreement, transport } = this.#parts
    const command = { type: 'update', number: this.#member, addresses: transport.addresses } as const
    try {
      await agreement.proposals.propose(command)
      return true
    } catch {
      // Peers use the old addresses until the next change.
      return false
    }
  }

  #become(number: number): void {
    if (this.#member === number) return
    const { agreement, clock, random, say, note, became, leaseChanged } = this.#parts
    this.#member = number
    this.#vigil = new Vigil({
      clock,
      random: random.fork(`vigil ${number}`),
      member: number,
      facts: () => agreement.facts,
      council: () => agreement.council,
      say,
      leaseChanged,
      frozen: () => note('node-frozen'),
      thawed: () => note('node-thawed'),
      remove: (decision) => this.#remove(decision),
    })
    became(number)
    this.#vigil.councilChanged()
  }

  #makeMembership(parts: StandingParts): Membership {
    const { agreement, clock, name, kind, labels, transport, isAlone } = parts
    return new Membership({
      clock,
      uid: () => this.#uid,
      isAlone,
      numberOf: (uid) => agreement.facts.memberByUid(uid)?.number ?? 0,
      propose: (command) => agreement.proposals.propose(command),
      self: () => ({
        peer: transport.peer,
        name,
        kind,
        labels: this.#hasJournal ? labels : [...labels, journalless],
        addresses: transport.addresses,
        hosts: this.hosts,
        speaks: languageKnown,
      }),
    })
  }

  async #remove(failure: FailureDecision): Promise<boolean> {
    const { subject: number } = failure
    try {
      const command = { type: 'remove', number, decision: decisionOf(failure) } as const
      const answer = await this.#parts.agreement.proposals.propose(command)
      return answer.type === 'refused'
    } catch {
      // The removal may still commit; the next view or term will show.
      return false
    }
  }
}

/** 128 random bits as hex. */
function newUid(random: Random): string {
  return Array.from({ length: 4 }, () =>
    random
      .integer(2 ** 32)
      .toString(16)
      .padStart(8, '0'),
  ).join('')
}
