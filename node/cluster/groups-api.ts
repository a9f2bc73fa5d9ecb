// The public API for cluster groups. Stopped actors are removed; actors that outlive the node that added them stay.
// An entity stops when its shard moves. Its entries stay too, and watching it again activates it at the new owner.
import { gossipMs, Groups } from '../../runtime/cluster/groups/groups.ts'
import { lookupRef, refAt } from '../../runtime/messaging/ref.ts'
import { pause } from '../../runtime/time/pause.ts'
import type { Exit } from '../../runtime/protocol/exit.ts'
import type { Alarm, Clock } from '../../runtime/contracts/clock.ts'
import type { GroupEntry } from '../../runtime/cluster/groups/groups.ts'
import type { GroupListener } from '../../runtime/cluster/groups/group-index.ts'
import type { Host } from '../../runtime/cell/cell.ts'
import type { LocalRef } from '../../runtime/messaging/ref.ts'
import type { Random } from '../../runtime/contracts/random.ts'

export interface GroupsApiDeps {
  readonly host: Host
  readonly clock: Clock
  readonly random: Random
  /** Best-effort send to a member. */
  send(member: number, bytes: Uint8Array): void
  /** The member hosting an actor after a node loss: 0 if failover is pending, undefined if the actor stops. */
  survivingOwnerOf(path: string): number | undefined
  /** A number that changes with an entity's node, or `moving` while it has none. Undefined for other actors. */
  entityEpochOf?(path: string): number | 'moving' | undefined
  /** Whether a member may remove the entries that other nodes have made for an actor. */
  mayWithdraw?(member: number, path: string): boolean
  /** Whether this node is stopping. Its watches then end although their actors go on. */
  isLeaving?(): boolean
  /** An inherited entry was dropped because this node is at its entry limit. */
  overfull(): void
}

/** For this long after a node has joined, reading a group waits for the other members' entries. */
const catchUpMs = 2_000
const catchUpPollMs = 25
const movingPollMs = 250

export class GroupsApi {
  readonly #deps: GroupsApiDeps
  #groups: Groups
  /** This node's members by path. The ref is kept because finding an anonymous actor needs a scan. */
  readonly #watched = new Map<string, { readonly ref: LocalRef; readonly end: () => void }>()
  readonly #listeners = new Set<{ readonly group: string; readonly hear: GroupListener; end: () => void }>()
  /** Entities in this node's entries that wait for their next owner, and are not watched meanwhile. */
  readonly #moving = new Set<string>()
  #movingPoll: Alarm | undefined
  #peers: readonly number[] = []
  /** This node's member number, or 0 if it is not a member. */
  #self = 0
  /** Set while this node may lack entries that the other members had before it joined. */
  #catchUpUntilMs: number | undefined
  #catchingUp: Promise<void> | undefined

  constructor(deps: GroupsApiDeps) {
    this.#deps = deps
    this.#groups = this.#open(0)
  }

  /**
   * Adds an actor to a group until it is removed or stops, even if it moves. If this node is lost, the
   * actor's node inherits the entry.
   * @param group a name like a path
   * @throws {Fault} `name-invalid` `groups-full`
   */
  join(group: string, { path }: { readonly path: string }): void {
    this.#groups.join(group, path)
    this.#watch(path)
  }

  /** Removes an actor from a group, whichever node has added it. */
  leave(group: string, { path }: { readonly path: string }): void {
    this.#removeOwn({ group, path })
    if (this.#deps.mayWithdraw?.(this.#self, path) === true) this.#groups.withdraw(group, path)
  }

  /** Returns the group's members. The result is eventually consistent across nodes. */
  members(group: string): LocalRef[] {
    return this.#groups
      .members(group)
      .map((path) => this.#watched.get(path)?.ref ?? refAt(this.#deps.host, path))
  }

  /** A node gets shards as soon as it joins. Their entities would otherwise publish to only some of the subscribers. */
  caughtUp(): Promise<void> | undefined {
    const untilMs = this.#catchUpUntilMs
    if (untilMs === undefined || this.#catchingUp !== undefined) return this.#catchingUp
    if (this.#isBehind(untilMs)) this.#catchingUp = this.#catchUp(untilMs)
    else this.#catchUpUntilMs = undefined
    return this.#catchingUp
  }

  /** Malformed or unauthorized gossip messages since this node last joined. */
  get refused(): number {
    return this.#groups.refused
  }

  /** Subscribes to joins and leaves. @returns an unsubscribe function @throws {Fault} `groups-full` */
  watch(group: string, listener: GroupListener): () => void {
    const own = { group, hear: listener, end: this.#groups.watch(group, listener) }
    this.#listeners.add(own)
    return () => {
      this.#listeners.delete(own)
      own.end()
    }
  }

  /** Resets the groups for a new member number. Listeners see all previous entries leave. */
  became(member: number): void {
    this.#groups.close()
    for (const { end } of this.#watched.values()) end()
    this.#watched.clear()
    this.#moving.clear()
    const before = this.#groups
    this.#groups = this.#open(member)
    this.#self = member
    this.#catchUpUntilMs = member === 0 ? undefined : this.#deps.clock.now() + catchUpMs
    this.#peers = []
    for (const listener of this.#listeners) {
      const { group, hear } = listener
      for (const path of before.members(group)) hear({ path, isIn: false })
      listener.end = this.#groups.watch(group, hear)
    }
  }

  /** Updates the set of cluster members. */
  renew(members: readonly number[]): void {
    for (const one of this.#peers) if (!members.includes(one)) this.#inherit(one)
    for (const one of members) this.#groups.addPeer(one)
    this.#peers = members
  }

  receive(from: number, bytes: Uint8Array): void {
    this.#groups.receive(from, bytes)
  }

  close(): void {
    this.#movingPoll?.cancel()
    this.#groups.close()
  }

  #isBehind(untilMs: number): boolean {
    return this.#deps.clock.now() < untilMs && this.#groups.requestEntries(this.#peers)
  }

  async #catchUp(untilMs: number): Promise<void> {
    do await pause(this.#deps.clock, catchUpPollMs)
    while (this.#isBehind(untilMs))
    this.#catchingUp = undefined
  }

  #open(self: number): Groups {
    const { clock, random, send: say } = this.#deps
    const withdrawn = (by: number, entry: GroupEntry): void => {
      if (this.#deps.mayWithdraw?.(by, entry.path) === true) this.#removeOwn(entry)
    }
    return new Groups({ self, clock, random: random.fork(`groups ${self}`), send: say, withdrawn })
  }

  /** Inherits a lost node's entries for actors that this node now hosts. */
  #inherit(from: number): void {
    const { clock, survivingOwnerOf: heirOf } = this.#deps
    const groups = this.#groups
    const kept = groups.removePeer(from, (path) => heirOf(path) !== undefined)
    const isOwn = ({ path }: GroupEntry): boolean => heirOf(path) === this.#self
    const [own, open] = [kept.filter(isOwn), kept.filter(({ path }) => heirOf(path) === 0)]
    const isRetained = (entry: GroupEntry): boolean => groups.isRetained(from, entry)
    // Takeovers are known only after all changes caused by the loss have been published.
    clock.later(() => this.#joinAgain(groups, own))
    // Durable roots are claimed later, by a node with their records. This leaves one gossip round to inform the others.
    if (open.length > 0)
      clock.alarm(clock.now() + gossipMs, () =>
        this.#joinAgain(groups, open.filter(isOwn).filter(isRetained)),
      )
  }

  #joinAgain(groups: Groups, entries: readonly GroupEntry[]): void {
    if (groups.isClosed) return
    for (const { group, path } of entries) {
      try {
        this.join(group, { path })
      } catch {
        this.#deps.overfull()
      }
    }
  }

  #removeOwn({ group, path }: GroupEntry): void {
    this.#groups.leave(group, path)
    if (this.#groups.groupsOf(path).length > 0) return
    this.#watched.get(path)?.end()
    this.#watched.delete(path)
    this.#moving.delete(path)
  }

  #watch(path: string): void {
    if (this.#watched.has(path)) return
    const epoch = this.#deps.entityEpochOf?.(path)
    if (epoch === 'moving') return this.#watchLater(path)
    this.#moving.delete(path)
    const ref = lookupRef(this.#deps.host, path)
    this.#watched.set(path, { ref, end: ref.watch((exit) => this.#ended(path, exit, epoch)) })
  }

  #watchLater(path: string): void {
    const { clock } = this.#deps
    if (this.#groups.isClosed) return
    this.#moving.add(path)
    this.#movingPoll ??= clock.alarm(clock.now() + movingPollMs, () => {
      this.#movingPoll = undefined
      for (const other of this.#moving) this.#watch(other)
    })
  }

  /** @param epoch that of an entity when the watch began */
  #ended(path: string, { cause }: Exit, epoch: number | undefined): void {
    const deps = this.#deps
    this.#watched.delete(path)
    if (deps.isLeaving?.() === true && deps.survivingOwnerOf(path) !== undefined) return
    const hasMoved = epoch !== undefined && (cause === 'node-lost' || deps.entityEpochOf?.(path) !== epoch)
    if (hasMoved) this.#watchLater(path)
    else this.#groups.leaveAll(path)
  }
}
