// Probes the stream that a session currently uses, and notices when it goes silent.
import { PathQuality } from './path-quality.ts'
import type { PeerId, PeerStream } from '../../../runtime/contracts/transport.ts'
import type { Reconnector } from '../../session/reconnector.ts'
import type { Via } from './path-policy.ts'

/** Probe interval of a steady path, and of one whose latency or loss is changing. */
export const probeEveryMsBounds = { min: 250, max: 2_000 } as const
/** Heartbeats arrive every 200 ms and messages are acknowledged within 20 ms, so a longer gap triggers a probe. */
const quietMs = 250
/** A path counts as failed after this silence plus three round trips. It leaves time to renew a lease. */
export const pathSilenceMsMin = 450
/** A probe can be dropped when the session's window is full. */
const probeExpiryMs = 5_000
/** With more unacknowledged data than this, a probe measures the send queue and not the path. */
const busyBytes = 65_536

/** The sessions with one process of another node. */
export interface MeshConnection {
  readonly peer: PeerId
  readonly line: Reconnector
  readonly bulkLine: Reconnector
  sendIfConnected(kind: 'mesh', bytes: Uint8Array): void
}

export interface PathMonitorDeps {
  now(): number
  /** Whether the peer sends heartbeats to this node. */
  sendsHeartbeats(connection: MeshConnection): boolean
  ping(connection: MeshConnection, nonce: number): void
}

/** Methods take the time without this process's own stalls, so that a stall is not mistaken for silence. */
export class PathMonitor {
  readonly connection: MeshConnection
  readonly stream: PeerStream
  readonly via: Via
  readonly quality: PathQuality = new PathQuality()
  readonly #deps: PathMonitorDeps
  #reads = -1
  #heardMs: number
  #probedMs = -Infinity
  #probe: { readonly sentMs: number; readonly isBusy: boolean } | undefined = undefined
  /** Whether the peer is slow to respond, so that this path must not be offered to others. */
  isQuiet = false
  isSilent = false

  constructor(connection: MeshConnection, stream: PeerStream, deps: PathMonitorDeps, awakeMs: number) {
    this.connection = connection
    this.stream = stream
    this.via = stream.via ?? []
    this.#deps = deps
    this.#heardMs = awakeMs
  }

  get isBusy(): boolean {
    const { line, bulkLine } = this.connection
    return [line, bulkLine].some(({ session }) => (session.counts('messages').bytesLeft ?? 0) > busyBytes)
  }

  /** @param slowdown stretches the probe interval in a large cluster */
  check(awakeMs: number, slowdown: number): void {
    const { reads } = this.connection.line.session
    if (reads !== this.#reads) this.#heardMs = awakeMs
    this.#reads = reads
    const silentMs = awakeMs - this.#heardMs
    const probeAgeMs = awakeMs - this.#probedMs
    const allowanceMs = 3 * (this.quality.rttMs ?? 0)
    const isProbeLate = this.#probe !== undefined && probeAgeMs >= pathSilenceMsMin - 300 + allowanceMs
    this.isQuiet = silentMs >= quietMs && (isProbeLate || this.#expectsData)
    this.isSilent = isProbeLate && silentMs >= pathSilenceMsMin + allowanceMs
    const everyMs = this.quality.isUnsettled ? probeEveryMsBounds.min : probeEveryMsBounds.max
    const isDue =
      this.#probe === undefined
        ? this.isQuiet || probeAgeMs >= everyMs * slowdown
        : !this.isQuiet && probeAgeMs >= probeExpiryMs
    if (!isDue) return
    // The send time is the nonce, so the response to a probe on an earlier stream is ignored.
    this.#probe = { sentMs: this.#deps.now(), isBusy: this.isBusy }
    this.#probedMs = awakeMs
    this.#deps.ping(this.connection, this.#probe.sentMs)
  }

  pong(nonce: number, isBusy: boolean): void {
    if (this.#probe?.sentMs !== nonce) return
    this.quality.record(this.#deps.now() - nonce, isBusy || this.#probe.isBusy)
    this.#probe = undefined
  }

  get #expectsData(): boolean {
    const { written, taken } = this.connection.line.session.counts('messages')
    return written !== taken || this.#deps.sendsHeartbeats(this.connection)
  }
}
