// The state machine that chooses the path to one node: failover, switching to a better path, and return.
import { backoffMs } from '../../../runtime/time/backoff.ts'
import { DialRace } from './dial-race.ts'
import { DirectProbe } from './direct-probe.ts'
import { PathMonitor } from './path-monitor.ts'
import {
  betterPath,
  cheapest,
  isSamePath,
  returnHoldMs,
  switchHoldMsMin,
  switchMarginMs,
} from './path-policy.ts'
import type { CancelSignal } from '../../../runtime/contracts/cancel-signal.ts'
import type { DialTarget, PeerId, PeerStream, Purpose } from '../../../runtime/contracts/transport.ts'
import type { MeshConnection, PathMonitorDeps } from './path-monitor.ts'
import type { PathQuality } from './path-quality.ts'
import type { Path, Via } from './path-policy.ts'

/** How long a direct dial runs alone: after a lost connection, and for a first one, which is slow in a join storm. */
const redialAloneMs = 300
const firstDialAloneMs = 1_500
/** How long a path through relays runs alone when it replaces a silent stream. */
const routeAloneMs = 500
/** Timeout for switching to a path, plus `switchRoundTrips` of its cost. The only path gets the dial's full time. */
export const pathSwitchMsMax = 3_000
const switchRoundTrips = 8
/** A destination without a connection is forgotten this long after its last dial. */
const dialKeptMs = 20_000
const offerKeptMs = 5_000
/** Backoff before a failed path is tried again. */
const pathRetryMs = { min: 250, max: 8_000 } as const
/** How long a failure lengthens the wait before a return. */
const failureKeptMs = 300_000
const compressRetryMs = 60_000

export interface OpenRequest {
  readonly target: DialTarget & { readonly peer: PeerId }
  readonly purpose: Purpose
  readonly via: Via
  /** How long the peer must keep the connection on this path; 0 leaves it free to switch. */
  readonly pinMs: number
  readonly isCompressed: boolean
}

export interface PeerRouteDeps extends PathMonitorDeps {
  readonly compressAboveMs: number | undefined
  /** The time without this process's stalls. */
  awakeMs(): number
  isStalled(): boolean
  open(request: OpenRequest, signal: CancelSignal): Promise<PeerStream>
  openProbe(peer: PeerId, signal: CancelSignal): Promise<PeerStream>
  /** Whether a path may start at this neighbour now. */
  isUsable(neighbour: PeerId): boolean
  changed(peer: PeerId, via: Via): void
}

export class PeerRoute {
  readonly peer: PeerId
  /** Undefined while the session has no stream. */
  current: PathMonitor | undefined = undefined
  /** How often the connection has changed its path. */
  switches = 0
  /** Since when the node has had no working path. */
  lostMs: number | undefined = undefined
  readonly #deps: PeerRouteDeps
  #connection: MeshConnection | undefined = undefined
  /** The path of the latest stream; undefined before the first. */
  #lastVia: Via | undefined = undefined
  readonly #dials = new Set<DialRace>()
  /** When the first and the latest dial since the last stream started. */
  #dialled: { readonly firstMs: number; lastMs: number; hasFailed: boolean } | undefined = undefined
  /** By first relay. */
  readonly #offers = new Map<PeerId, Path & { readonly atMs: number }>()
  /** By path. */
  readonly #failed = new Map<string, { readonly count: number; readonly retryMs: number }>()
  #switch: { readonly via: Via; readonly startMs: number; readonly endMs: number } | undefined = undefined
  /** Since when a path with this many relays has been better than the current one. */
  #better: { readonly relays: number; readonly sinceMs: number } | undefined = undefined
  /** When the connection last had to take a longer path. */
  #detours: number[] = []
  #pin: { readonly via: Via; readonly endMs: number } | undefined = undefined
  #directProbe: DirectProbe | undefined = undefined
  #compressMs = -Infinity
  #rttMs: number | undefined = undefined

  constructor(peer: PeerId, deps: PeerRouteDeps) {
    this.peer = peer
    this.#deps = deps
  }

  /** The quality of the direct link, whether or not it is in use; undefined while it is down. */
  get direct(): PathQuality | undefined {
    const { current } = this
    return current?.via.length === 0 && !current.isSilent ? current.quality : this.#directProbe?.quality
  }

  get pinnedMs(): number {
    return Math.max(0, (this.#pin?.endMs ?? -Infinity) - this.#deps.awakeMs())
  }

  get isSwitching(): boolean {
    return this.#switch !== undefined
  }

  /** Whether another path might be better than the working one. */
  get isImprovable(): boolean {
    const { current } = this
    if (current === undefined) return false
    return current.via.length > 0 || (current.quality.isMeasured && current.quality.costMs > switchMarginMs)
  }

  get isUnused(): boolean {
    return this.#connection === undefined && this.#dialled === undefined && this.#dials.size === 0
  }

  /** The paths through relays that can be tried now. */
  get candidates(): Path[] {
    const nowMs = this.#deps.awakeMs()
    return [...this.#offers]
      .filter(([first, { atMs }]) => nowMs - atMs <= offerKeptMs && this.#deps.isUsable(first))
      .map(([, path]) => path)
      .filter(({ via }) => nowMs >= (this.#failed.get(via.join(' '))?.retryMs ?? -Infinity))
  }

  /** The candidates, and the direct link if it works but is not in use. */
  get alternatives(): Path[] {
    const direct = this.#directProbe?.quality
    return [...this.candidates, ...(direct?.isMeasured === true ? [{ via: [], costMs: direct.costMs }] : [])]
  }

  dial(target: DialTarget, purpose: Purpose, signal: CancelSignal): Promise<PeerStream> {
    const { peer, current } = this
    if (current === undefined) this.#markDialled()
    const race: DialRace = new DialRace({
      peer,
      purpose,
      signal,
      open: (via, inner) => {
        const pinMs = this.#pin !== undefined && isSamePath(this.#pin.via, via) ? Math.ceil(this.pinnedMs) : 0
        const isCompressed = purpose !== 'foyer' && this.#isSlow
        return this.#deps.open({ target: { ...target, peer }, purpose, via, pinMs, isCompressed }, inner)
      },
      failed: (via) => this.#dialFailed(via, purpose),
      ended: () => this.#dials.delete(race),
    })
    this.#dials.add(race)
    race.try(this.#switch?.via ?? (current === undefined || current.isSilent ? [] : current.via))
    if (current === undefined) race.try([])
    return race.result
  }

  /** Records a neighbour's offer, or its withdrawal. */
  offer(first: PeerId, path: Path | undefined): void {
    if (path !== undefined) this.#offers.set(first, { ...path, atMs: this.#deps.awakeMs() })
    else this.#offers.delete(first)
    // A busy neighbour withdraws its offer for a moment, so an attempt ends early only if there is another to make.
    const [tried] = this.#switch?.via ?? []
    const isWithdrawn = this.lostMs !== undefined && tried !== undefined && !this.#offers.has(tried)
    if (isWithdrawn && this.candidates.length > 0) this.#switch = undefined
    this.#failOver()
  }

  /** Keeps the connection on a path for a while, unless that path fails. */
  pin(via: Via, ms: number): void {
    this.#pin = { via, endMs: this.#deps.awakeMs() + ms }
  }

  switchTo({ via, costMs }: Path): void {
    const startMs = this.#deps.awakeMs()
    this.#switch = { via, startMs, endMs: startMs + pathSwitchMsMax + switchRoundTrips * costMs }
    this.#better = undefined
    for (const race of this.#dials) race.try(via)
    if (this.current === undefined) this.#connection?.line.retryNow()
    else this.#connection?.line.renew({ isForSilence: this.current.isSilent })
  }

  /** Follows the session to its current stream. */
  follow(connection: MeshConnection | undefined): void {
    this.#connection = connection
    const stream = connection?.line.session.stream
    if (stream === this.current?.stream) return
    const before = this.current
    this.current = undefined
    if (connection !== undefined && stream !== undefined) return this.#attached(connection, stream)
    if (this.#mainDials.length === 0) return
    // The session does not redial while a dial is pending, so that one counts as the redial.
    this.#markDialled()
    if (this.lostMs === undefined) this.#cancelUpgrade(before)
  }

  /** Runs on every tick. */
  check(nowMs: number, slowdown: number): void {
    const { current } = this
    current?.check(nowMs, slowdown)
    this.#rttMs = current?.quality.rttMs ?? this.#rttMs
    this.#checkDirectLink()
    this.#expire(nowMs)
    const isLost = current?.isSilent ?? this.#isDialOverdue(nowMs)
    if (isLost && this.lostMs === undefined) {
      this.lostMs = nowMs
      this.#endSwitch()
      if (current !== undefined && current.via.length > 0) this.#markFailed(current.via)
      // The session can dial again only after it has seen the cancellation.
      if (this.#cancelUpgrade(current)) return
    } else if (!isLost && this.lostMs !== undefined) {
      this.lostMs = undefined
      this.#endSwitch()
    }
    if (isLost) this.#failOver()
    else if (current !== undefined && this.#switch === undefined) this.#improve(current, nowMs)
  }

  close(): void {
    this.#directProbe?.close()
    for (const race of this.#dials) race.cancel()
  }

  get #isSlow(): boolean {
    return (this.#rttMs ?? 0) >= (this.#deps.compressAboveMs ?? Infinity)
  }

  get #mainDials(): DialRace[] {
    return [...this.#dials].filter(({ purpose }) => purpose === 'main')
  }

  #markDialled(): void {
    const nowMs = this.#deps.awakeMs()
    this.#dialled ??= { firstMs: nowMs, lastMs: nowMs, hasFailed: this.lostMs !== undefined }
    this.#dialled.lastMs = nowMs
  }

  /**
   * A dial that would upgrade a circuit tries no proxy, and a NAT lets it time out. Once the circuit has failed, it
   * only delays the next dial.
   * @returns whether there was one
   */
  #cancelUpgrade(failed: PathMonitor | undefined): boolean {
    const races = failed?.stream.way === 'relayed' ? this.#mainDials : []
    for (const race of races) race.cancel()
    return races.length > 0
  }

  #attached(connection: MeshConnection, stream: PeerStream): void {
    const nowMs = this.#deps.awakeMs()
    this.current = new PathMonitor(connection, stream, this.#deps, nowMs)
    const { via } = this.current
    const before = this.#lastVia ?? []
    this.#lastVia = via
    this.lostMs = this.#dialled = this.#switch = this.#better = undefined
    this.#failed.delete(via.join(' '))
    if (this.#pin !== undefined && !isSamePath(this.#pin.via, via)) this.#pin = undefined
    if (isSamePath(before, via) && stream.isCompressed !== true) return
    // A direct dial that is still pending would bring the session back as soon as the link recovers, without a wait.
    for (const race of this.#mainDials) race.cancel()
    for (const race of this.#dials) race.try(via)
    // Both ends do this: after crossed dials, each may find the stream that the other dialled.
    if (connection.bulkLine.isAttached) connection.bulkLine.renew()
    if (isSamePath(before, via)) return
    if (via.length > before.length && this.#pin === undefined)
      this.#detours = [...this.#detours.filter((atMs) => nowMs - atMs < failureKeptMs).slice(-8), nowMs]
    this.switches++
    this.#deps.changed(this.peer, via)
  }

  #isDialOverdue(nowMs: number): boolean {
    if (this.#dialled === undefined) return false
    const { firstMs, hasFailed } = this.#dialled
    const aloneMs =
      this.#lastVia === undefined ? firstDialAloneMs : this.#lastVia.length > 0 ? 0 : redialAloneMs
    return hasFailed || nowMs - firstMs >= aloneMs
  }

  #dialFailed(via: Via, purpose: Purpose): void {
    if (via.length === 0 && this.#dialled !== undefined) this.#dialled.hasFailed = true
    if (via.length > 0) this.#markFailed(via)
    if (purpose !== 'bulk' && this.#switch !== undefined && isSamePath(this.#switch.via, via))
      this.#switch = undefined
  }

  #markFailed(via: Via): void {
    const key = via.join(' ')
    const count = this.#failed.get(key)?.count ?? 0
    const retryMs = this.#deps.awakeMs() + backoffMs(pathRetryMs.min, count, pathRetryMs.max)
    this.#failed.set(key, { count: count + 1, retryMs })
  }

  #expire(nowMs: number): void {
    if (this.#dialled !== undefined && nowMs - this.#dialled.lastMs > dialKeptMs) this.#dialled = undefined
    for (const [key, { retryMs }] of this.#failed) if (nowMs - retryMs > dialKeptMs) this.#failed.delete(key)
    for (const [first, { atMs }] of this.#offers) if (nowMs - atMs > offerKeptMs) this.#offers.delete(first)
    if (this.#switch === undefined) return
    if (nowMs >= this.#switch.endMs && !this.#isOnlyAttempt(this.#switch.via)) {
      this.#markFailed(this.#switch.via)
      this.#endSwitch()
    } else if (this.lostMs !== undefined && nowMs - this.#switch.startMs >= routeAloneMs)
      for (const race of this.#dials) race.try([])
  }

  /** Restarting the only attempt would discard its finished handshakes, and slow nodes would never complete one. */
  #isOnlyAttempt(via: Via): boolean {
    if (this.lostMs === undefined || !this.#mainDials.some((race) => race.isTrying(via))) return false
    return this.candidates.every((other) => isSamePath(other.via, via))
  }

  #endSwitch(): void {
    if (this.#switch === undefined) return
    this.#switch = undefined
    for (const race of this.#dials) race.dropRoute()
  }

  /** Takes the best path at once. Paths that failed before come last, however cheap their relays claim to be. */
  #failOver(): void {
    if (this.lostMs === undefined || this.#switch !== undefined) return
    const failuresOf = ({ via }: Path): number => this.#failed.get(via.join(' '))?.count ?? 0
    const { candidates } = this
    const fewest = Math.min(...candidates.map(failuresOf))
    const best = cheapest(candidates.filter((path) => failuresOf(path) === fewest))
    if (best !== undefined) this.switchTo(best)
  }

  /** Leaves a working path only for one that has been better for a while. */
  #improve(current: PathMonitor, nowMs: number): void {
    const { via, quality, stream } = current
    const own = { via, costMs: quality.costMs }
    const isFree = this.isImprovable && quality.isMeasured && this.pinnedMs === 0
    const better = isFree ? betterPath(own, this.alternatives) : undefined
    if (better === undefined) {
      this.#better = undefined
      if (!this.#isSlow || stream.isCompressed === true || nowMs - this.#compressMs < compressRetryMs) return
      this.#compressMs = nowMs
      return this.switchTo(own)
    }
    const relays = better.via.length
    if (this.#better?.relays !== relays) this.#better = { relays, sinceMs: nowMs }
    const detours = this.#detours.filter((atMs) => nowMs - atMs < failureKeptMs).length
    // Both ends decide. The end that accepted the stream waits longer, so that usually only one switches.
    const holdMs =
      (relays < via.length ? returnHoldMs(detours) : switchHoldMsMin) + (stream.isDialled ? 0 : 1_000)
    if (nowMs - this.#better.sinceMs >= holdMs) this.switchTo(better)
  }

  #checkDirectLink(): void {
    if (this.current === undefined || this.current.via.length === 0) {
      this.#directProbe?.close()
      this.#directProbe = undefined
      return
    }
    const deps = this.#deps
    this.#directProbe ??= new DirectProbe({ ...deps, dial: (signal) => deps.openProbe(this.peer, signal) })
    this.#directProbe.check()
  }
}
