// Manages connections to other nodes, members or not: handshakes, dials and incoming streams.
import { ReceiveBuffer } from '../trust/exchange.ts'
import { decodeJoinFrame, encodeJoinFrame } from '../trust/join/join-framing.ts'
import { acceptHandshake, peerHelloBytesMax, isHelloPrefix, initiateHandshake } from './peer-handshake.ts'
import { isBulk, remoteProcessOf, PeerConnection, processName, sessionName } from './peer-connection.ts'
import { SessionAcceptor } from '../../../transports/session/acceptor.ts'
import { voterIdOf } from '../consensus/voter-id.ts'
import { SlabPool } from '../../../transports/session/slab-pool.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type {
  DialTarget,
  NodeKind,
  PeerId,
  PeerStream,
  Transport,
} from '../../../runtime/contracts/transport.ts'
import type { Hello } from '../../../transports/session/hello.ts'
import type { StreamTarget, Refusal } from '../../../transports/session/acceptor.ts'
import type { PeerHello } from './peer-handshake.ts'
import type { PeerConnectionEvents } from './peer-connection.ts'
import type { ControlKind } from './peer-wire.ts'

export const peerConnectionsMax = 2_000
/** Maximum connections per node, about one minute of a crash loop. */
export const connectionsPerPeerMax = 8
/** Maximum join-endpoint streams that have not sent a complete request. */
export const pendingJoinStreamsMax = 256
/** Timeout for dial and handshake. */
export const handshakeDialMsMax = 10_000

/** How long shutdown waits for outgoing messages to flush. */
export const closeFlushMsMax = 200

export interface PeersDeps {
  readonly clock: Clock
  readonly random: Random
  readonly transport: Transport
  readonly events: PeerConnectionEvents
  /** This process's identity. */
  identity(): PeerHello
  /** False for revoked peers. */
  admits(peer: PeerId): boolean
  /** A handshake completed. */
  handshakeCompleted(peer: PeerId, card: PeerHello): void
  /** Handles a join request, possibly from a peer without a certificate. Returns undefined to reject it. */
  guest?(stream: PeerStream, request: Uint8Array): Promise<Uint8Array | undefined>
  /** This node's addresses changed. */
  readdressed(): void
}

export class Peers {
  readonly #deps: PeersDeps
  readonly #connections = new Map<string, PeerConnection>()
  /** The latest connection to each node, by voter id. */
  readonly #byVoterId = new Map<number, PeerConnection>()
  readonly #acceptor: SessionAcceptor
  readonly #pool = new SlabPool()
  #pendingStreams = 0
  #isClosed = false
  #connectionClosed: () => void = () => undefined
  /** Rejected streams and dropped messages, by reason. */
  readonly refused: Map<string, number> = new Map()

  constructor(deps: PeersDeps) {
    this.#deps = deps
    this.#acceptor = new SessionAcceptor({
      clock: deps.clock,
      welcome: (hello, stream) => this.#acceptSession(hello, stream),
      malformed: (reason) => this.count(reason),
    })
  }

  get connections(): IterableIterator<PeerConnection> {
    return this.#connections.values()
  }

  /** One connection per node: the one to its latest process. */
  get latest(): IterableIterator<PeerConnection> {
    return this.#byVoterId.values()
  }

  latestTo(peer: PeerId): PeerConnection | undefined {
    return this.#byVoterId.get(voterIdOf(peer))
  }

  async open(): Promise<void> {
    await this.#deps.transport.listen({
      opened: (stream) => this.#opened(stream),
      readdressed: () => this.#deps.readdressed(),
    })
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#acceptor.close()
    for (const connection of this.#connections.values()) connection.wire.close()
    await this.#flush()
    // Unflushed sessions would redial forever and keep the process alive.
    this.disconnectAll()
    await this.#deps.transport.close()
  }

  /** Waits for connected sessions to flush; peers need the final messages to make progress. */
  async #flush(): Promise<void> {
    const { clock } = this.#deps
    await new Promise<void>((resolve) => {
      const late = clock.alarm(clock.now() + closeFlushMsMax, resolve)
      this.#connectionClosed = () => {
        if ([...this.#connections.values()].some(({ line }) => line.isAttached)) return
        late.cancel()
        resolve()
      }
      this.#connectionClosed()
    })
  }

  /** Sends to a node by voter id. Drops the message if there is no connection. */
  sendTo(voterId: number, kind: ControlKind, bytes: Uint8Array): void {
    const connection = this.#byVoterId.get(voterId)
    if (connection === undefined || connection.isOver) this.count('nobody-there')
    else connection.wire.sendControl(kind, bytes)
  }

  isConnected(voterId: number): boolean {
    return this.#byVoterId.get(voterId)?.line.isAttached === true
  }

  /** The kind in the node's latest certificate, if known. */
  kindOf(voterId: number): NodeKind | undefined {
    return this.#byVoterId.get(voterId)?.kind
  }

  /** Returns the connection to a process, creating and dialling it if needed. */
  connectTo(other: {
    readonly peer: PeerId
    readonly uid: string
    readonly addresses: readonly string[]
  }): PeerConnection {
    const known = this.#connections.get(processName(other.peer, other.uid))
    if (known !== undefined && !known.isOver) {
      known.setAddresses(other.addresses)
      return known
    }
    const { clock, random, transport, identity: card, events } = this.#deps
    const own = processName(transport.peer, card().uid)
    const name = processName(other.peer, other.uid)
    const parts = { clock, random, transport, pool: this.#pool, session: sessionName(own, name) }
    const connection = new PeerConnection(other, parts, {
      ...events,
      attached: (attached, stream) => {
        this.#byVoterId.set(voterIdOf(attached.peer), attached)
        events.attached(attached, stream)
      },
      ended: (ended) => {
        if (this.#connections.get(name) === ended) this.#connections.delete(name)
        this.#unregister(ended)
        events.ended(ended)
        this.#connectionClosed()
      },
    })
    this.#connections.set(name, connection)
    // The council's record may refer to an older process than the connected one.
    if (!this.isConnected(voterIdOf(other.peer))) this.#byVoterId.set(voterIdOf(other.peer), connection)
    connection.line.start()
    return connection
  }

  /**
   * Performs a handshake to identify the process at an address, then connects to it.
   * @throws {Fault} `peer-unreachable` `peer-refused`
   */
  async handshake(target: DialTarget): Promise<PeerConnection | undefined> {
    const { clock, transport, identity: card } = this.#deps
    const controller = new AbortController()
    const late = clock.alarm(clock.now() + handshakeDialMsMax, () => controller.abort())
    try {
      const stream = await transport.dial(target, 'foyer', controller.signal)
      if (stream.peer === transport.peer || !this.#deps.admits(stream.peer)) {
        stream.close()
        return undefined
      }
      const other = await initiateHandshake(stream, card(), clock)
      if (this.#isClosed) return undefined
      this.#deps.handshakeCompleted(stream.peer, other)
      return this.connectTo({ peer: stream.peer, uid: other.uid, addresses: target.addresses })
    } finally {
      late.cancel()
    }
  }

  /** Closes all connections. Sessions must not carry over to a new process identity. */
  disconnectAll(): void {
    for (const connection of this.#connections.values()) connection.end()
  }

  /** Falls back to another connection to the same node, if any. */
  #unregister(ended: PeerConnection): void {
    const voterId = voterIdOf(ended.peer)
    if (this.#byVoterId.get(voterId) !== ended) return
    this.#byVoterId.delete(voterId)
    const others = [...this.#connections.values()].filter(
      ({ peer, isOver }) => peer === ended.peer && !isOver,
    )
    const next = others.find(({ line }) => line.isAttached) ?? others.at(-1)
    if (next !== undefined) this.#byVoterId.set(voterId, next)
  }

  count(reason: string): void {
    this.refused.set(reason, (this.refused.get(reason) ?? 0) + 1)
  }

  #opened(stream: PeerStream): void {
    if (stream.purpose === 'foyer') this.#receive(stream)
    else if (stream.isDialled) this.#connectBack(stream)
    else this.#acceptor.accept(stream)
  }

  /** Handles a connect-back: the peer asked over a relay to be dialled, and waits for this side to name the session. */
  #connectBack(stream: PeerStream): void {
    const connection = this.#byVoterId.get(voterIdOf(stream.peer))
    const line = stream.purpose === 'bulk' ? connection?.bulkLine : connection?.line
    if (line?.session.stream?.way === 'relayed') line.session.join(stream)
    else stream.abort(new Error('the stream is not needed'))
  }

  /** Reads a hello or a join request from a join-endpoint stream, with a timeout. */
  #receive(stream: PeerStream): void {
    const { clock } = this.#deps
    if (this.#pendingStreams >= pendingJoinStreamsMax) {
      this.#rejectStream(stream, 'guests-full')
      return
    }
    this.#pendingStreams++
    let isOver = false
    const end = (): void => {
      if (!isOver) this.#pendingStreams--
      isOver = true
      late.cancel()
    }
    const buffer = new ReceiveBuffer()
    const late = clock.alarm(clock.now() + handshakeDialMsMax, () => {
      end()
      this.#rejectStream(stream, 'guest-silent')
    })
    stream.listen({
      data: (chunk) => {
        if (isOver) return
        const bytes = buffer.add(chunk)
        const isHandshake = isHelloPrefix(bytes) && bytes.byteLength <= peerHelloBytesMax
        const request = isHandshake ? undefined : decodeJoinFrame(bytes)
        if (request === undefined && !(isHandshake && bytes.includes(10))) return
        end()
        if (request === undefined) this.#handleHandshake(stream, bytes)
        else if (request === 'malformed') this.#rejectStream(stream, 'guest-malformed')
        else void this.#handleJoinRequest(stream, request)
      },
      drained: () => undefined,
      closed: end,
    })
  }

  #handleHandshake(stream: PeerStream, bytes: Uint8Array): void {
    const { identity: card, handshakeCompleted: met, admits } = this.#deps
    if (stream.peer === '' || !admits(stream.peer)) {
      this.#rejectStream(stream, 'peer-revoked')
      return
    }
    const other = acceptHandshake(stream, bytes, card())
    if (other === undefined) this.count('cluster-foreign')
    else met(stream.peer, other)
  }

  async #handleJoinRequest(stream: PeerStream, request: Uint8Array): Promise<void> {
    const answer = await this.#deps.guest?.(stream, request)
    if (answer === undefined) {
      this.#rejectStream(stream, 'guest-unknown')
      return
    }
    stream.write(encodeJoinFrame(answer))
    stream.close()
  }

  #rejectStream(stream: PeerStream, reason: string): void {
    this.count(reason)
    stream.abort(new Error(reason))
  }

  #acceptSession(hello: Hello, stream: PeerStream): StreamTarget | Refusal {
    const { transport, identity: card, admits } = this.#deps
    const other = remoteProcessOf(hello.session, processName(transport.peer, card().uid))
    const refusal =
      other === undefined || other.peer !== stream.peer
        ? 'session-unknown'
        : admits(stream.peer)
          ? undefined
          : 'peer-revoked'
    if (other === undefined || refusal !== undefined) return this.#refuse(refusal ?? 'session-unknown')
    const isKnown = this.#connections.has(processName(other.peer, other.uid))
    if (isBulk(hello.session) !== (stream.purpose === 'bulk')) return this.#refuse('purpose-unknown')
    if (!isKnown && !this.#hasRoomFor(other.peer)) {
      this.count('talks-full')
      return { code: 'talks-full', isFinal: false }
    }
    const connection = this.connectTo({ ...other, addresses: [] })
    return isBulk(hello.session) ? connection.bulkLine : connection.line
  }

  /** Enforces the connection limits. A peer at its limit loses its oldest disconnected session. */
  #hasRoomFor(peer: PeerId): boolean {
    const own = [...this.#connections.values()].filter((connection) => connection.peer === peer)
    if (own.length >= connectionsPerPeerMax) {
      const oldest = own.find(({ line }) => !line.isAttached)
      if (oldest === undefined) return false
      oldest.end()
    }
    return this.#connections.size < peerConnectionsMax
  }

  #refuse(code: string): Refusal {
    this.count(code)
    return { code, isFinal: true }
  }
}
