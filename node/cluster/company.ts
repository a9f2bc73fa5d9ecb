// The peer network: discovers and connects to other nodes and dispatches their control messages.
import { DirectWays } from './direct-ways.ts'
import { Fault } from '../../runtime/fault.ts'
import { FoundNodes } from './found-nodes.ts'
import { joinMsMax } from './membership.ts'
import { Peers } from './peers.ts'
import { pointerTo, readPointer } from './pointer.ts'
import { Seeker } from './seeker.ts'
import { seatOf } from './seat.ts'
import { SilentLines } from './silent-lines.ts'
import type { Agreement } from './agreement.ts'
import type { ClusterParts } from './cluster-parts.ts'
import type { DialTarget, PeerId } from '../../runtime/transport.ts'
import type { Line } from '../../transports/session/line.ts'
import type { GroupDesk } from './group-desk.ts'
import type { PeerTalk } from './peer-talk.ts'
import type { Vigil } from './vigil.ts'
import type { WordKind } from './peer-wire.ts'

export interface CompanyParts extends Pick<
  ClusterParts,
  'clock' | 'random' | 'transport' | 'cluster' | 'name' | 'guest' | 'book' | 'seeds' | 'refused'
> {
  readonly agreement: Agreement
  uid(): string
  /** This node's member number, or 0 if it is not a member. */
  member(): number
  vigil(): Vigil | undefined
  groups(): GroupDesk
  /** Handles a journal replication message. */
  copies(from: number, bytes: Uint8Array): void
  readdressed(): void
  /** A session closed. */
  ended(talk: PeerTalk): void
  /** A majority of peers rejects this node. This is the only way it learns of its exclusion. */
  outcast(why: Fault): void
}

export class Company {
  readonly peers: Peers
  readonly #parts: CompanyParts
  readonly #seeker: Seeker
  readonly #directWays: DirectWays
  readonly #silentLines: SilentLines
  #met: () => void = () => undefined
  readonly #found = new FoundNodes()
  /** The leader hint received while this node was not a member. */
  #pointedTo: DialTarget | undefined = undefined
  /** Peers that have rejected this node since their last successful connection. */
  readonly #refusers = new Set<PeerId>()

  constructor(parts: CompanyParts) {
    this.#parts = parts
    const { clock, random } = parts
    this.#directWays = new DirectWays({ ...parts, random: random.fork('direct ways') })
    this.peers = this.#makePeers(parts)
    this.#silentLines = new SilentLines({ clock, silent: () => this.#silent() })
    this.#seeker = new Seeker({
      clock,
      random: random.fork('seeker'),
      targets: () => this.#soughtAfter(),
      meet: (target) => this.peers.meet(target),
    })
  }

  /** Starts accepting connections and dialling seeds. */
  async open(): Promise<void> {
    await this.peers.open()
    this.#seeker.start()
    this.#silentLines.start()
  }

  /** Records a node discovered on the local network. */
  found(target: DialTarget): void {
    this.#found.add(target)
  }

  /** Connection-level rejection counts, by reason. */
  get refused(): readonly ReadonlyMap<string, number>[] {
    return [this.peers.refused, ...(this.#parts.refused?.() ?? [])]
  }

  /** Voter ids of nodes that may know the leader. */
  get seats(): readonly number[] {
    const known = [...this.#parts.book.entries, ...this.peers.talks].map(({ peer }) => seatOf(peer))
    return [...new Set(known)]
  }

  /** Sends the leader's address to connected peers that are not members yet. */
  pointOut(): void {
    const { agreement, member } = this.#parts
    const { leader } = agreement.council
    if (member() === 0 || leader === undefined || leader === seatOf(this.#parts.transport.peer)) return
    const strangers = [...this.peers.talks].filter((talk) => this.#numberOf(talk) === undefined)
    if (strangers.length === 0) return
    const leading = [...agreement.facts.members()].find(({ peer }) => seatOf(peer) === leader)
    if (leading === undefined) return
    const pointer = pointerTo(leading)
    for (const { line, wire } of strangers) if (line.isAttached) wire.say('pointer', pointer)
  }

  /** Resolves after the first contact with a peer. @throws {Fault} `cluster-unreachable` after the join timeout */
  met(): Promise<void> {
    const { clock, name } = this.#parts
    return new Promise((resolve, reject) => {
      const late = clock.alarm(clock.now() + joinMsMax, () => reject(nobodyMet(name, this.#seeker.failures)))
      this.#met = () => {
        late.cancel()
        resolve()
      }
    })
  }

  /** Stops discovery. Existing connections stay open until `close`. */
  rest(): void {
    this.#seeker.close()
  }

  close(): Promise<void> {
    this.#silentLines.close()
    this.#directWays.close()
    return this.peers.close()
  }

  /** Replaces all streams after a certificate renewal. Sessions resume without losing messages. */
  recertified(): void {
    for (const { line, bulkLine } of this.peers.talks) {
      for (const one of [line, bulkLine]) if (one.isAttached) one.renew()
    }
  }

  #makePeers({ clock, random, transport, cluster, name, guest, uid, agreement }: CompanyParts): Peers {
    return new Peers({
      clock,
      random: random.fork('peers'),
      transport,
      card: () => ({ uid: uid(), name, cluster }),
      admits: (peer) => !agreement.facts.isRevoked(peer),
      met: () => this.#met(),
      ...(guest === undefined ? {} : { guest }),
      readdressed: () => this.#parts.readdressed(),
      events: {
        word: (talk, kind, bytes) => this.#word(talk, kind, bytes),
        attached: (talk, stream) => {
          this.#met()
          this.#refusers.delete(talk.peer)
          this.#directWays.attached(talk.line, stream)
          this.#withNumber(talk, (number, vigil) => vigil.sentinel.connected(number))
        },
        detached: ({ line }) => this.#directWays.forget(line),
        missed: (talk, why) => {
          // Only a replacement dial failed; the current stream is still usable.
          if (talk.line.isAttached) return
          if (why.code === 'peer-refused') this.#turnedAway(talk, why)
          const how = isRefused(why) ? 'refused' : 'unreachable'
          this.#withNumber(talk, (number, vigil) => vigil.sentinel.redialFailed(number, how))
        },
        ended: (talk) => this.#parts.ended(talk),
        refused: (talk, code) => {
          if (code === 'peer-revoked') this.#turnedAway(talk, revoked(name))
        },
        distrusted: (_talk, reason) => this.peers.count(reason),
        whenApplied: (index, run) => agreement.applied.when(index, run),
      },
    })
  }

  #turnedAway({ peer }: PeerTalk, why: Fault): void {
    const { agreement, transport, outcast } = this.#parts
    const others = [...agreement.facts.members()].filter((member) => member.peer !== transport.peer)
    if (others.some((member) => member.peer === peer)) this.#refusers.add(peer)
    const refusers = others.filter((member) => this.#refusers.has(member.peer))
    if (refusers.length * 2 > others.length) outcast(why)
  }

  /** Known but unconnected nodes to dial while this node is not a member or has no leader. */
  #soughtAfter(): DialTarget[] {
    const { agreement, book, seeds, transport } = this.#parts
    const isLost = this.#parts.member() === 0 || !agreement.isOpen || agreement.council.leader === undefined
    if (!isLost) return []
    const talks = [...this.peers.talks].filter((talk) => talk.line.isAttached)
    const attached = new Set(talks.map(({ peer }) => peer))
    const named = [...book.entries, ...(this.#pointedTo === undefined ? [] : [this.#pointedTo])]
    const known = named.filter(({ peer }) => peer !== transport.peer && !attached.has(peer ?? ''))
    // Prefer known peer ids to seeds. A joining node keeps dialling seeds, because it knows no peers and its first
    // contact may not be a voter.
    const isJoining = this.#parts.member() === 0
    return attached.size > 0 && !isJoining ? known : [...known, ...seeds, ...this.#found]
  }

  #silent(): Line[] {
    const suspected = new Set(this.#parts.vigil()?.sentinel.opinions.map(({ member }) => member))
    if (suspected.size === 0) return []
    const talks = [...this.peers.talks].filter((talk) => suspected.has(this.#numberOf(talk) ?? 0))
    return talks.map(({ line }) => line).filter(({ isAttached }) => isAttached)
  }

  #word(talk: PeerTalk, kind: WordKind, bytes: Uint8Array): void {
    const { agreement } = this.#parts
    if (kind === 'council') {
      if (agreement.isOpen) agreement.council.receive(seatOf(talk.peer), bytes)
      return
    }
    if (kind === 'pointer') {
      this.#pointedTo = this.#parts.member() === 0 ? readPointer(bytes) : undefined
      return
    }
    const from = this.#numberOf(talk)
    if (from === undefined) this.peers.count('member-unknown')
    else if (kind === 'failure') this.#parts.vigil()?.take(from, bytes)
    else if (kind === 'copies') this.#parts.copies(from, bytes)
    else this.#parts.groups().receive(from, bytes)
  }

  #withNumber(talk: PeerTalk, run: (number: number, vigil: Vigil) => void): void {
    const number = this.#numberOf(talk)
    const vigil = this.#parts.vigil()
    if (number !== undefined && vigil !== undefined) run(number, vigil)
  }

  #numberOf({ peer, uid }: PeerTalk): number | undefined {
    const member = this.#parts.agreement.facts.memberByPeer(peer)
    return member?.uid === uid ? member.number : undefined
  }
}

function nobodyMet(name: string, failures: ReadonlyMap<string, unknown>): Fault {
  const tried = failures.size === 0 ? 'it knows no address' : `${failures.size} addresses were tried`
  const [cause] = failures.values()
  return new Fault(
    'cluster-unreachable',
    `Cannot join the cluster as "${name}": no node was reached within ${joinMsMax / 1_000} s, ${tried}`,
    {
      hint: 'Pass the address of a running node as a seed, or join with a token.',
      ...(cause === undefined ? {} : { cause }),
    },
  )
}

function revoked(name: string): Fault {
  return new Fault('member-revoked', `Cannot connect "${name}" to its cluster: its keys are revoked`, {
    hint: 'If the machine is trusted again, join it as a new node with a new token.',
  })
}

/** Whether the peer's direct address refused the connection, meaning that nothing is listening there. */
function isRefused({ details }: Fault): boolean {
  return (Object(details) as { readonly isRefused?: unknown }).isRefused === true
}
