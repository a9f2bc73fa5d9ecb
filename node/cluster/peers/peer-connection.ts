// A connection to one process of another node: its sessions and their reconnectors.
import { Reconnector } from '../../../transports/session/reconnector.ts'
import { PeerWire } from './peer-wire.ts'
import { Session } from '../../../transports/session/session.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { NodeKind, PeerId, PeerStream, Transport } from '../../../runtime/contracts/transport.ts'
import type { Wire } from '../../../runtime/contracts/wire.ts'
import type { SlabPool } from '../../../transports/session/slab-pool.ts'
import type { ControlKind } from './peer-wire.ts'

/** Redial backoff bounds. They are short because a dead member is removed within seconds. */
export const memberRedialMsBounds = { min: 100, max: 2_000 } as const

export interface PeerConnectionDeps {
  readonly clock: Clock
  readonly random: Random
  readonly transport: Transport
  readonly pool: SlabPool
  /** See `sessionName`. */
  readonly session: string
}

/** Callbacks must not throw. */
export interface PeerConnectionEvents {
  message(connection: PeerConnection, kind: ControlKind, bytes: Uint8Array): void
  attached(connection: PeerConnection, stream: PeerStream): void
  detached(connection: PeerConnection): void
  /** A dial failed. */
  dialFailed(connection: PeerConnection, why: Fault): void
  ended(connection: PeerConnection): void
  /** The peer rejected this node permanently. */
  refused(connection: PeerConnection, code: string): void
  /** Calls `run` once `index` is applied locally, synchronously if it already is. @returns a cancel function */
  whenApplied(index: number, run: () => void): () => void
  /** The connection was closed because of a protocol violation. */
  protocolViolation(connection: PeerConnection, reason: string): void
}

/** How long messages may wait at a log barrier. A node that lags this far has been removed. */
export const barrierMsMax = 60_000

export class PeerConnection {
  readonly peer: PeerId
  readonly uid: string
  readonly wire: PeerWire
  readonly line: Reconnector
  /** Carries large messages; dialled on first use. */
  readonly bulk: Wire
  readonly bulkLine: Reconnector
  /** The kind in the peer's certificate; undefined before the first connection. */
  kind: NodeKind | undefined = undefined
  /** Why the last dial failed, until a connection succeeds. */
  dialFailure: Fault | undefined = undefined
  /** Empty if the peer is known only from an incoming connection. */
  #addresses: readonly string[]
  #isBulkWanted = false
  readonly #clock: Clock
  readonly #events: PeerConnectionEvents
  #endBarrier: () => void = () => undefined

  constructor(
    other: { readonly peer: PeerId; readonly uid: string; readonly addresses: readonly string[] },
    deps: PeerConnectionDeps,
    events: PeerConnectionEvents,
  ) {
    const { clock, random, transport, pool } = deps
    this.#clock = clock
    this.#events = events
    this.peer = other.peer
    this.uid = other.uid
    this.#addresses = other.addresses
    const target = (): { peer: PeerId; addresses: readonly string[] } => ({
      peer: this.peer,
      addresses: this.#addresses,
    })
    const lineFor = (purpose: 'main' | 'bulk'): Reconnector => {
      const id = purpose === 'main' ? deps.session : bulkName(deps.session)
      const ends = { self: transport.peer, peer: other.peer }
      const session = new Session({ clock, random, pool, id, ...ends })
      return new Reconnector({
        clock,
        random,
        transport,
        session,
        purpose,
        target,
        redialMs: memberRedialMsBounds,
      })
    }
    this.line = lineFor('main')
    this.bulkLine = lineFor('bulk')
    this.bulk = lazyWire(this.bulkLine, () => {
      this.#isBulkWanted = true
      if (this.#addresses.length === 0) this.#requestBulkDial()
    })
    this.bulkLine.watch({ missed: () => this.#requestBulkDial() })
    this.line.watch({
      attached: (stream) => {
        this.kind = stream.kind
        this.dialFailure = undefined
        events.attached(this, stream)
      },
      detached: () => events.detached(this),
      missed: (why) => {
        this.dialFailure = why
        events.dialFailed(this, why)
      },
      refused: (code, isFinal) => {
        if (isFinal) events.refused(this, code)
      },
    })
    this.wire = new PeerWire(this.line.session, {
      message: (kind, bytes) => (kind === 'bulk' ? this.#dialBulk() : events.message(this, kind, bytes)),
      closed: () => {
        this.#endBarrier()
        this.bulk.cut()
        events.ended(this)
      },
      whenApplied: (index, run) => this.#await(index, run),
    })
  }

  get addresses(): readonly string[] {
    return this.#addresses
  }

  /** Updates the peer's addresses, and starts dialling if there were none. */
  setAddresses(addresses: readonly string[]): void {
    const wasUnknown = this.#addresses.length === 0
    if (addresses.length === 0) return
    this.#addresses = addresses
    if (!wasUnknown) return
    this.line.start()
    if (this.#isBulkWanted) this.bulkLine.start()
  }

  /** A peer that cannot be dialled has to open the bulk stream itself. */
  #requestBulkDial(): void {
    // While the main stream is down, one queued request is enough.
    if (this.line.isAttached || this.bulkLine.failures === 0) this.wire.sendControl('bulk', new Uint8Array(0))
  }

  #dialBulk(): void {
    if (!this.#isBulkWanted) this.bulkLine.start()
    this.#isBulkWanted = true
  }

  /** Waits with a timeout, because the index may never exist. */
  #await(index: number, run: () => void): void {
    const late = this.#clock.alarm(this.#clock.now() + barrierMsMax, () => {
      this.#endBarrier()
      this.#events.protocolViolation(this, 'barrier-late')
      this.end()
    })
    let isOver = false
    const end = this.#events.whenApplied(index, () => {
      isOver = true
      late.cancel()
      run()
    })
    this.#endBarrier = () => {
      late.cancel()
      end()
    }
    if (isOver) this.#endBarrier = () => undefined
  }

  /** Sends only while connected. For time-sensitive messages such as heartbeats, which must not be queued. */
  sendIfConnected(kind: ControlKind, bytes: Uint8Array): void {
    if (this.line.isAttached) this.wire.sendControl(kind, bytes)
  }

  get isOver(): boolean {
    return this.wire.isClosed
  }

  /** Closes permanently, once the peer process is gone or removed. */
  end(): void {
    this.wire.cut()
  }
}

/** Dials on first write, since few node pairs exchange large messages. */
function lazyWire(line: Reconnector, started: () => void): Wire {
  const { session } = line
  let isStarted = false
  return {
    write: (lane, frame) => {
      if (!isStarted) {
        isStarted = true
        line.start()
        started()
      }
      return session.write(lane, frame)
    },
    listen: (listener) => session.listen(listener),
    close: () => session.close(),
    cut: () => session.cut(),
    counts: (lane) => session.counts(lane),
  }
}

/** Identifies a process within a session name. */
export function processName(peer: PeerId, uid: string): string {
  return `${peer}.${uid}`
}

/** Symmetric, so both sides compute the same name. */
export function sessionName(one: string, other: string): string {
  return [one, other].toSorted().join(' ')
}

const bulkMark = 'bulk '

function bulkName(session: string): string {
  return `${bulkMark}${session}`
}

export function isBulk(session: string): boolean {
  return session.startsWith(bulkMark)
}

/** Extracts the remote process from a session name; undefined if the name is invalid or does not include `own`. */
export function remoteProcessOf(
  session: string,
  own: string,
): { readonly peer: PeerId; readonly uid: string } | undefined {
  const names = (isBulk(session) ? session.slice(bulkMark.length) : session).split(' ')
  const other = names[0] === own ? names[1] : names[0]
  const cut = other?.lastIndexOf('.') ?? -1
  if (names.length !== 2 || !names.includes(own) || other === undefined || other === own || cut < 0)
    return undefined
  return { peer: other.slice(0, cut), uid: other.slice(cut + 1) }
}
