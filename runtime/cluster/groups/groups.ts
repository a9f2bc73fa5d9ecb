// Cluster-wide named sets of actors, replicated to every node by gossip.
import { Fault } from '../../faults/fault.ts'
import { checkPath, isPath } from '../../contracts/path.ts'
import { RemoteEntries } from './remote-entries.ts'
import { GroupIndex } from './group-index.ts'
import { decodeGroupMessage, deltaChangesMax, encodeGroupMessage } from './group-message.ts'
import { entriesMax, keyOf, LocalEntries } from './local-entries.ts'
import type { Alarm, Clock } from '../../contracts/clock.ts'
import type { Random } from '../../contracts/random.ts'
import type { GroupListener } from './group-index.ts'
import type { GroupChange, GroupMessage, Withdrawal } from './group-message.ts'

/** Interval of anti-entropy rounds. */
export const gossipMs = 1_000
/** Fan-out per round. */
const gossipPeers = 8
/** How long a failed-over actor stays in its groups after its node is lost, so that the new node can announce it. */
export const failoverGraceMsMax: number = 2 * gossipMs

export interface GroupsDeps {
  /** This node's member number. */
  readonly self: number
  readonly clock: Clock
  readonly random: Random
  /** Best-effort send; must not throw. Takes ownership of `bytes`. */
  readonly send: (to: number, bytes: Uint8Array) => void
  /** A peer asks this node to remove one of its entries. */
  readonly withdrawn?: (by: number, entry: GroupEntry) => void
}

export type GroupEntry = Pick<GroupChange, 'group' | 'path'>

/** Eventually consistent among connected nodes, with no ordering across nodes. */
export class Groups {
  readonly #deps: GroupsDeps
  readonly #own = new LocalEntries()
  readonly #index = new GroupIndex()
  readonly #peers = new Map<number, RemoteEntries>()
  /** The peers whose entries have been complete here at least once. */
  readonly #synced = new Set<number>()
  /** By peer and entry. The index already lacks these entries, and the peer is asked until it confirms. */
  readonly #withdrawals = new Map<number, Map<string, Withdrawal>>()
  #broadcastVersion = 0
  #isBroadcastScheduled = false
  #isClosed = false
  #round: Alarm
  /** Messages that were malformed or from non-members. */
  #refused = 0

  constructor(deps: GroupsDeps) {
    this.#deps = deps
    this.#round = this.#nextRound()
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  get refused(): number {
    return this.#refused
  }

  /**
   * Puts an actor of this node into a group; does nothing if it is in.
   * @param group a name like a path
   * @throws {Fault} `name-invalid` · `groups-full`
   */
  join(group: string, path: string): void {
    checkPath(group)
    if (!isPath(path)) checkPath(path)
    if (this.#own.count >= entriesMax && !this.#own.has(group, path)) throw groupsFull(group, path)
    this.#put(group, path, true)
  }

  /** Takes an actor of this node out of a group; does nothing if it is not in. */
  leave(group: string, path: string): void {
    this.#put(group, path, false)
  }

  /** Takes an actor out of a group that other nodes have put it into. */
  withdraw(group: string, path: string): void {
    for (const holder of this.#index.holders(group, path)) {
      if (holder === this.#deps.self) continue
      this.#index.put(holder, { group, path, isIn: false })
      const version = this.#peers.get(holder)?.versionOf(group, path)
      if (version === undefined) continue
      const withdrawal = { type: 'withdraw', version, group, path } as const
      const pending = this.#withdrawals.get(holder) ?? new Map<string, Withdrawal>()
      this.#withdrawals.set(holder, pending.set(keyOf(group, path), withdrawal))
      this.#send(holder, withdrawal)
    }
  }

  /** Whether an entry that `removePeer` has retained is still listed. */
  isRetained(number: number, { group, path }: GroupEntry): boolean {
    return this.#index.holders(group, path).includes(-number)
  }

  /** Removes a terminated actor from all groups that it joined on this node. */
  leaveAll(path: string): void {
    for (const group of this.#own.groupsOf(path)) this.#put(group, path, false)
  }

  /** The groups into which this node has put an actor. */
  groupsOf(path: string): readonly string[] {
    return this.#own.groupsOf(path)
  }

  /** The group's actor paths as currently known here. */
  members(group: string): readonly string[] {
    return this.#index.members(group)
  }

  groups(): IterableIterator<string> {
    return this.#index.groups()
  }

  /**
   * Subscribes to future joins and leaves.
   * @returns a function that unsubscribes
   * @throws {Fault} `groups-full`
   */
  watch(group: string, listener: GroupListener): () => void {
    return this.#index.watch(group, listener)
  }

  /** Starts gossiping with a new member. */
  addPeer(number: number): void {
    if (number === this.#deps.self || this.#peers.has(number)) return
    this.#peers.set(number, new RemoteEntries())
    this.#send(number, { type: 'have', version: this.#own.version })
  }

  /** Asks those of these peers for their entries that have yet to send them all. @returns whether there are any */
  requestEntries(numbers: readonly number[]): boolean {
    const missing = numbers.filter((number) => this.#peers.has(number) && !this.#synced.has(number))
    for (const number of missing) this.#ask(number, this.#peers.get(number)?.want(Infinity))
    return missing.length > 0
  }

  /**
   * Drops a former member's entries. Surviving actors stay for `failoverGraceMsMax`, or longer if another node
   * announces them.
   * @returns the retained entries
   */
  removePeer(number: number, livesOn: (path: string) => boolean = () => false): readonly GroupEntry[] {
    const peer = this.#peers.get(number)
    if (peer === undefined) return []
    this.#peers.delete(number)
    this.#synced.delete(number)
    const entries = [...peer.entries()]
    const withdrawn = this.#withdrawals.get(number)
    this.#withdrawals.delete(number)
    const kept = entries.filter(
      ({ group, path }) => withdrawn?.has(keyOf(group, path)) !== true && livesOn(path),
    )
    // Retain them under a negative number, which no member has.
    this.#putAll(-number, kept, true)
    this.#putAll(number, entries, false)
    const { clock } = this.#deps
    if (kept.length > 0)
      clock.alarm(clock.now() + failoverGraceMsMax, () => {
        if (!this.#isClosed) this.#putAll(-number, kept, false)
      })
    return kept
  }

  /** Handles a peer's message. Never throws; malformed and non-member messages are counted and dropped. */
  receive(from: number, bytes: Uint8Array): void {
    const peer = this.#peers.get(from)
    const message = decodeGroupMessage(bytes)
    if (peer === undefined || message === undefined) this.#refused++
    else if (message.type === 'want') this.#send(from, this.#own.delta(message))
    else if (message.type === 'have') this.#ask(from, peer.want(message.version))
    else if (message.type === 'withdraw') {
      if (this.#own.versionOf(message.group, message.path) === message.version)
        this.#deps.withdrawn?.(from, message)
    } else {
      const { changes, want } = peer.merge(message)
      for (const change of changes) this.#index.put(from, change)
      for (const change of message.changes) this.#settleWithdrawal(from, change)
      this.#ask(from, want)
    }
  }

  close(): void {
    this.#isClosed = true
    this.#round.cancel()
  }

  /** Ends a withdrawal if the peer has removed the entry, or has added it again. */
  #settleWithdrawal(holder: number, { group, path }: GroupEntry): void {
    const pending = this.#withdrawals.get(holder)
    const withdrawal = pending?.get(keyOf(group, path))
    if (withdrawal === undefined) return
    const version = this.#peers.get(holder)?.versionOf(group, path)
    if (version === withdrawal.version) return
    pending?.delete(keyOf(group, path))
    this.#index.put(holder, { group, path, isIn: version !== undefined })
  }

  #repeatWithdrawals(): void {
    for (const [holder, pending] of this.#withdrawals) {
      for (const withdrawal of pending.values()) this.#settleWithdrawal(holder, withdrawal)
      for (const withdrawal of pending.values().take(deltaChangesMax)) this.#send(holder, withdrawal)
    }
  }

  #putAll(node: number, entries: readonly GroupEntry[], isIn: boolean): void {
    for (const { group, path } of entries) this.#index.put(node, { group, path, isIn })
  }

  #put(group: string, path: string, isIn: boolean): void {
    if (!this.#own.put(group, path, isIn)) return
    this.#index.put(this.#deps.self, { group, path, isIn })
    if (this.#isBroadcastScheduled) return
    this.#isBroadcastScheduled = true
    this.#deps.clock.soon(() => this.#broadcast())
  }

  /** Broadcasts new changes; anti-entropy repairs losses. */
  #broadcast(): void {
    this.#isBroadcastScheduled = false
    while (this.#broadcastVersion < this.#own.version && !this.#isClosed) {
      const delta = this.#own.delta({
        from: this.#broadcastVersion,
        since: this.#broadcastVersion,
        isReset: false,
      })
      const bytes = encodeGroupMessage(delta)
      for (const peer of this.#peers.keys()) this.#deps.send(peer, bytes.slice())
      this.#broadcastVersion = delta.to
    }
  }

  #nextRound(): Alarm {
    const { clock, random } = this.#deps
    // Jitter keeps the nodes from gossiping in step.
    return clock.alarm(clock.now() + gossipMs * (0.75 + random.next() / 2), () => {
      const peers = [...this.#peers.keys()]
      for (let count = Math.min(gossipPeers, peers.length); count > 0; count--) {
        const [peer] = peers.splice(random.integer(peers.length), 1)
        if (peer !== undefined) this.#send(peer, { type: 'have', version: this.#own.version })
      }
      this.#repeatWithdrawals()
      this.#round = this.#nextRound()
    })
  }

  #ask(to: number, want: GroupMessage | undefined): void {
    if (want === undefined) this.#synced.add(to)
    else this.#send(to, want)
  }

  #send(to: number, message: GroupMessage): void {
    if (!this.#isClosed) this.#deps.send(to, encodeGroupMessage(message))
  }
}

function groupsFull(group: string, path: string): Fault {
  return new Fault(
    'groups-full',
    `Cannot put "${path}" into the group "${group}": this node has ${entriesMax} of ${entriesMax} entries`,
    { hint: 'Register one actor on behalf of many, or look up entities by key.' },
  )
}
