// Manages connections to other nodes, members or not: handshakes, dials and incoming streams.
import { Gathered } from './gathered.ts'
import { letterIn, letterOf } from './letter.ts'
import { answerMeeting, cardBytesMax, isCard, meet } from './meeting.ts'
import { isBulk, otherIn, PeerTalk, processName, sessionName } from './peer-talk.ts'
import { Reception } from '../../transports/session/reception.ts'
import { seatOf } from './seat.ts'
import { SlabPool } from '../../transports/session/slab-pool.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { Random } from '../../runtime/random.ts'
import type { DialTarget, NodeKind, PeerId, PeerStream, Transport } from '../../runtime/transport.ts'
import type { Hello } from '../../transports/session/hello.ts'
import type { Host, Refusal } from '../../transports/session/reception.ts'
import type { Card } from './meeting.ts'
import type { TalkEvents } from './peer-talk.ts'
import type { WordKind } from './peer-wire.ts'

export const talksMax = 2_000
/** Maximum connections per node, about one minute of a crash loop. */
export const talksOfPeerMax = 8
/** Maximum join-endpoint streams that have not sent a complete request. */
export const guestsMax = 256
/** Timeout for dial and handshake. */
export const meetDialMsMax = 10_000

/** How long shutdown waits for outgoing messages to flush. */
export const lastWordsMsMax = 200

export interface PeersParts {
  readonly clock: Clock
  readonly random: Random
  readonly transport: Transport
  readonly events: TalkEvents
  /** This process's identity. */
  card(): Card
  /** False for revoked peers. */
  admits(peer: PeerId): boolean
  /** A handshake completed. */
  met(peer: PeerId, card: Card): void
  /** Handles a join request, possibly from a peer without a certificate. Returns undefined to reject it. */
  guest?(stream: PeerStream, letter: Uint8Array): Promise<Uint8Array | undefined>
  /** This node's addresses changed. */
  readdressed(): void
}

export class Peers {
  readonly #parts: PeersParts
  readonly #talks = new Map<string, PeerTalk>()
  /** The latest connection to each node, by voter id. */
  readonly #seated = new Map<number, PeerTalk>()
  readonly #reception: Reception
  readonly #pool = new SlabPool()
  #guests = 0
  #isClosed = false
  #talkEnded: () => void = () => undefined
  /** Rejected streams and dropped messages, by reason. */
  readonly refused: Map<string, number> = new Map()

  constructor(parts: PeersParts) {
    this.#parts = parts
    this.#reception = new Reception({
      clock: parts.clock,
      welcome: (hello, stream) => this.#welcome(hello, stream),
      malformed: (reason) => this.count(reason),
    })
  }

  get talks(): IterableIterator<PeerTalk> {
    return this.#talks.values()
  }

  async open(): Promise<void> {
    await this.#parts.transport.listen({
      opened: (stream) => this.#opened(stream),
      readdressed: () => this.#parts.readdressed(),
    })
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#reception.close()
    for (const talk of this.#talks.values()) talk.wire.close()
    await this.#silence()
    // Unflushed sessions would redial forever and keep the process alive.
    this.begin()
    await this.#parts.transport.close()
  }

  /** Waits for connected sessions to flush; peers need the final messages to make progress. */
  async #silence(): Promise<void> {
    const { clock } = this.#parts
    await new Promise<void>((resolve) => {
      const late = clock.alarm(clock.now() + lastWordsMsMax, resolve)
      this.#talkEnded = () => {
        if ([...this.#talks.values()].some(({ line }) => line.isAttached)) return
        late.cancel()
        resolve()
      }
      this.#talkEnded()
    })
  }

  /** Sends to a node by voter id. Drops the message if there is no connection. */
  sayTo(seat: number, kind: WordKind, bytes: Uint8Array): void {
    const talk = this.#seated.get(seat)
    if (talk === undefined || talk.isOver) this.count('nobody-there')
    else talk.wire.say(kind, bytes)
  }

  isSeated(seat: number): boolean {
    return this.#seated.get(seat)?.line.isAttached === true
  }

  /** The kind in the node's latest certificate, if known. */
  kindOf(seat: number): NodeKind | undefined {
    return this.#seated.get(seat)?.kind
  }

  /** Returns the connection to a process, creating and dialling it if needed. */
  talkTo(other: {
    readonly peer: PeerId
    readonly uid: string
    readonly addresses: readonly string[]
  }): PeerTalk {
    const known = this.#talks.get(processName(other.peer, other.uid))
    if (known !== undefined && !known.isOver) {
      known.reachAt(other.addresses)
      return known
    }
    const { clock, random, transport, card, events } = this.#parts
    const own = processName(transport.peer, card().uid)
    const name = processName(other.peer, other.uid)
    const parts = { clock, random, transport, pool: this.#pool, session: sessionName(own, name) }
    const talk = new PeerTalk(other, parts, {
      ...events,
      attached: (attached, stream) => {
        this.#seated.set(seatOf(attached.peer), attached)
        events.attached(attached, stream)
      },
      ended: (ended) => {
        if (this.#talks.get(name) === ended) this.#talks.delete(name)
        this.#unseat(ended)
        events.ended(ended)
        this.#talkEnded()
      },
    })
    this.#talks.set(name, talk)
    // The council's record may refer to an older process than the connected one.
    if (!this.isSeated(seatOf(other.peer))) this.#seated.set(seatOf(other.peer), talk)
    talk.line.start()
    return talk
  }

  /**
   * Performs a handshake to identify the process at an address, then connects to it.
   * @throws {Fault} `peer-unreachable` `peer-refused`
   */
  async meet(target: DialTarget): Promise<PeerTalk | undefined> {
    const { clock, transport, card } = this.#parts
    const controller = new AbortController()
    const late = clock.alarm(clock.now() + meetDialMsMax, () => controller.abort())
    try {
      const stream = await transport.dial(target, 'foyer', controller.signal)
      if (stream.peer === transport.peer || !this.#parts.admits(stream.peer)) {
        stream.close()
        return undefined
      }
      const other = await meet(stream, card(), clock)
      if (this.#isClosed) return undefined
      this.#parts.met(stream.peer, other)
      return this.talkTo({ peer: stream.peer, uid: other.uid, addresses: target.addresses })
    } finally {
      late.cancel()
    }
  }

  /** Closes all connections. Sessions must not carry over to a new process identity. */
  begin(): void {
    for (const talk of this.#talks.values()) talk.end()
  }

  /** Falls back to another connection to the same node, if any. */
  #unseat(ended: PeerTalk): void {
    const seat = seatOf(ended.peer)
    if (this.#seated.get(seat) !== ended) return
    this.#seated.delete(seat)
    const others = [...this.#talks.values()].filter(({ peer, isOver }) => peer === ended.peer && !isOver)
    const next = others.find(({ line }) => line.isAttached) ?? others.at(-1)
    if (next !== undefined) this.#seated.set(seat, next)
  }

  count(reason: string): void {
    this.refused.set(reason, (this.refused.get(reason) ?? 0) + 1)
  }

  #opened(stream: PeerStream): void {
    if (stream.purpose === 'foyer') this.#receive(stream)
    else if (stream.isDialled) this.#goOn(stream)
    else this.#reception.accept(stream)
  }

  /** Handles a connect-back: the peer asked over a relay to be dialled, and waits for this side to name the session. */
  #goOn(stream: PeerStream): void {
    const talk = this.#seated.get(seatOf(stream.peer))
    const line = stream.purpose === 'bulk' ? talk?.bulkLine : talk?.line
    if (line?.session.stream?.way === 'relayed') line.session.join(stream)
    else stream.abort(new Error('the stream is not needed'))
  }

  /** Reads a hello or a join request from a join-endpoint stream, with a timeout. */
  #receive(stream: PeerStream): void {
    const { clock } = this.#parts
    if (this.#guests >= guestsMax) {
      this.#turnAway(stream, 'guests-full')
      return
    }
    this.#guests++
    let isOver = false
    const end = (): void => {
      if (!isOver) this.#guests--
      isOver = true
      late.cancel()
    }
    const gathered = new Gathered()
    const late = clock.alarm(clock.now() + meetDialMsMax, () => {
      end()
      this.#turnAway(stream, 'guest-silent')
    })
    stream.listen({
      data: (piece) => {
        if (isOver) return
        const bytes = gathered.add(piece)
        const isMeeting = isCard(bytes) && bytes.byteLength <= cardBytesMax
        const letter = isMeeting ? undefined : letterIn(bytes)
        if (letter === undefined && !(isMeeting && bytes.includes(10))) return
        end()
        if (letter === undefined) this.#meet(stream, bytes)
        else if (letter === 'malformed') this.#turnAway(stream, 'guest-malformed')
        else void this.#answer(stream, letter)
      },
      drained: () => undefined,
      closed: end,
    })
  }

  #meet(stream: PeerStream, bytes: Uint8Array): void {
    const { card, met, admits } = this.#parts
    if (stream.peer === '' || !admits(stream.peer)) {
      this.#turnAway(stream, 'peer-revoked')
      return
    }
    const other = answerMeeting(stream, bytes, card())
    if (other === undefined) this.count('cluster-foreign')
    else met(stream.peer, other)
  }

  async #answer(stream: PeerStream, letter: Uint8Array): Promise<void> {
    const answer = await this.#parts.guest?.(stream, letter)
    if (answer === undefined) {
      this.#turnAway(stream, 'guest-unknown')
      return
    }
    stream.write(letterOf(answer))
    stream.close()
  }

  #turnAway(stream: PeerStream, reason: string): void {
    this.count(reason)
    stream.abort(new Error(reason))
  }

  #welcome(hello: Hello, stream: PeerStream): Host | Refusal {
    const { transport, card, admits } = this.#parts
    const other = otherIn(hello.session, processName(transport.peer, card().uid))
    const refusal =
      other === undefined || other.peer !== stream.peer
        ? 'session-unknown'
        : admits(stream.peer)
          ? undefined
          : 'peer-revoked'
    if (other === undefined || refusal !== undefined) return this.#refuse(refusal ?? 'session-unknown')
    const isKnown = this.#talks.has(processName(other.peer, other.uid))
    if (isBulk(hello.session) !== (stream.purpose === 'bulk')) return this.#refuse('purpose-unknown')
    if (!isKnown && !this.#hasRoomFor(other.peer)) {
      this.count('talks-full')
      return { code: 'talks-full', isFinal: false }
    }
    const talk = this.talkTo({ ...other, addresses: [] })
    return isBulk(hello.session) ? talk.bulkLine : talk.line
  }

  /** Enforces the connection limits. A peer at its limit loses its oldest disconnected session. */
  #hasRoomFor(peer: PeerId): boolean {
    const own = [...this.#talks.values()].filter((talk) => talk.peer === peer)
    if (own.length >= talksOfPeerMax) {
      const oldest = own.find(({ line }) => !line.isAttached)
      if (oldest === undefined) return false
      oldest.end()
    }
    return this.#talks.size < talksMax
  }

  #refuse(code: string): Refusal {
    this.count(code)
    return { code, isFinal: true }
  }
}
