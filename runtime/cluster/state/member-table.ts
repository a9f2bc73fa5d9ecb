// Current members, indexed by number, peer, name and uid.
import { invariant } from '../../base/invariant.ts'
import type { Member } from './member.ts'

export class MemberTable {
  readonly #members = new Map<number, Member>()
  readonly #byPeer = new Map<string, number>()
  readonly #byName = new Map<string, number>()
  readonly #byUid = new Map<string, number>()
  #lastNumber = 0
  #view = 0

  /** Increases with every member change except load. */
  get view(): number {
    return this.#view
  }

  get lastNumber(): number {
    return this.#lastNumber
  }

  get count(): number {
    return this.#members.size
  }

  /** In number order, which equals insertion order. */
  all(): IterableIterator<Member> {
    return this.#members.values()
  }

  get(number: number): Member | undefined {
    return this.#members.get(number)
  }

  byPeer(peer: string): Member | undefined {
    return this.#found(this.#byPeer.get(peer))
  }

  byName(name: string): Member | undefined {
    return this.#found(this.#byName.get(name))
  }

  byUid(uid: string): Member | undefined {
    return this.#found(this.#byUid.get(uid))
  }

  /** Assigns the next number. Peer, name and uid must be unused. */
  add(member: Omit<Member, 'number'>): Member {
    const added = { ...member, number: this.#lastNumber + 1 }
    this.#view++
    this.#insert(added)
    return added
  }

  /** Replaces a member's record. */
  change(member: Member, isNewView: boolean): void {
    invariant(this.#members.has(member.number), 'An unknown member was updated')
    this.#members.set(member.number, member)
    if (isNewView) this.#view++
  }

  remove(member: Member): void {
    invariant(this.#members.delete(member.number), 'An unknown member was removed')
    this.#byPeer.delete(member.peer)
    this.#byName.delete(member.name)
    this.#byUid.delete(member.uid)
    this.#view++
  }

  /**
   * Restores an empty table from a snapshot.
   * @param members by number
   */
  restore(members: readonly Member[], lastNumber: number, view: number): void {
    for (const member of members) this.#insert(member)
    invariant(lastNumber >= this.#lastNumber, 'A member has a number that was never issued')
    this.#lastNumber = lastNumber
    this.#view = view
  }

  #insert(member: Member): void {
    const { number, peer, name, uid } = member
    invariant(
      number > this.#lastNumber &&
        !this.#byPeer.has(peer) &&
        !this.#byName.has(name) &&
        !this.#byUid.has(uid),
      'Two members share a number, peer, name or uid',
    )
    this.#lastNumber = number
    this.#members.set(number, member)
    this.#byPeer.set(peer, number)
    this.#byName.set(name, number)
    this.#byUid.set(uid, number)
  }

  #found(number: number | undefined): Member | undefined {
    return number === undefined ? undefined : this.#members.get(number)
  }
}
