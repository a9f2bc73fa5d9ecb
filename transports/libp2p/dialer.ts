// Dials a node, trying its addresses in order until a stream opens. WebSocket addresses are a concurrent fallback.
import { expired, within } from '../../runtime/time/timeout.ts'
import { addressesMax, dialAddress, fallbackMs, isWebSocket } from './node-address.ts'
import { addressMsMax, connectionsMax, dialMsMax } from './stack.ts'
import { claim } from './components.ts'
import { dialFailed, isRefusal } from './dial-failure.ts'
import { protocols, purposeStreamsMax } from './purpose-protocols.ts'
import { thrownError } from './thrown-error.ts'
import { Cancellation, withTimeout } from './cancellation.ts'
import type { CancelSignal } from '../../runtime/contracts/cancel-signal.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Connection, Stream } from '@libp2p/interface'
import type { DialTarget, PeerStream, Purpose } from '../../runtime/contracts/transport.ts'
import type { FailedAttempt } from './dial-failure.ts'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Stack } from './stack.ts'

/** Connections to other nodes that one node dials at once. */
export const dialsUnderWayMax: number = 1_024

/** The pause before a failed WebSocket is dialled again. Several attempts fit into the default lease. */
const webSocketRetryMs = 200

interface Dial {
  readonly purpose: Purpose
  readonly limitMs: number
  readonly signal: AbortSignal
  /** The last failure of each address. */
  readonly tries: Map<string, FailedAttempt>
  /** Streams open one at a time, so that the peer sees only one. */
  opening: Promise<unknown>
  isDone?: true
}

interface Candidate {
  readonly text: string
  readonly address: Multiaddr
}

interface Reached {
  readonly stream: PeerStream
  readonly address: Multiaddr
}

/** Takes ownership of a stream and its dedicated connection. */
type Adopt = (stream: Stream, connection: Connection, purpose: Purpose) => PeerStream

export class Dialer {
  readonly #stack: Stack
  readonly #clock: Clock
  readonly #adopt: Adopt
  /** The peers last reached by WebSocket. Their other addresses get no head start. */
  readonly #needsWebSocket = new Set<string>()
  #count = 0

  constructor(stack: Stack, clock: Clock, adopt: Adopt) {
    this.#stack = stack
    this.#clock = clock
    this.#adopt = adopt
  }

  /** @throws {Fault} `peer-unreachable` */
  async dial(target: DialTarget, purpose: Purpose, signal: CancelSignal): Promise<PeerStream> {
    const peerName = target.peer ?? 'a node'
    if (this.#count >= dialsUnderWayMax) {
      throw dialFailed(`dial ${peerName}`, [
        { address: 'here', error: new Error(`${dialsUnderWayMax} dials are already in progress`) },
      ])
    }
    this.#count++
    try {
      return await this.#dialEach(target, purpose, signal)
    } finally {
      this.#count--
    }
  }

  async #dialEach(
    { peer, addresses }: DialTarget,
    purpose: Purpose,
    outer: CancelSignal,
  ): Promise<PeerStream> {
    const all = addresses.slice(0, addressesMax).map((text) => ({ text, address: dialAddress(text, peer) }))
    const webSockets = all.filter(({ address }) => isWebSocket(address))
    const others = all.filter(({ address }) => !isWebSocket(address))
    // An unresponsive address must not use up the time of the remaining ones.
    const limitMs = all.length > 1 ? addressMsMax : dialMsMax
    const race = new Cancellation({ clock: this.#clock, limitMs: limitMs * (all.length + 1), outer })
    const dial: Dial = { purpose, limitMs, signal: race.signal, tries: new Map(), opening: Promise.resolve() }
    const key = peer ?? ''
    const delayMs = this.#needsWebSocket.has(key) ? 0 : fallbackMs
    try {
      const direct = this.#firstOf(others, dial)
      const { stream, address } = await Promise.any([
        direct,
        this.#fallBack(webSockets, dial, direct, delayMs),
      ])
      if (isWebSocket(address)) this.#needsWebSocket.add(key)
      else this.#needsWebSocket.delete(key)
      return stream
    } catch {
      throw dialFailed(`dial ${peer ?? 'a node'}`, [...dial.tries.values()])
    } finally {
      race.cancel('another address answered')
      race.end()
    }
  }

  /**
   * Repeats while `direct` is pending. A firewall that drops packets keeps it so for longer than a lease, and the
   * caller cannot dial again until then.
   */
  async #fallBack(
    webSockets: readonly Candidate[],
    dial: Dial,
    direct: Promise<Reached>,
    delayMs: number,
  ): Promise<Reached> {
    if (webSockets.length === 0) return await direct
    await this.#isPendingAfter(delayMs, direct)
    for (;;) {
      try {
        return await this.#firstOf(webSockets, dial)
      } catch (error) {
        const isRefused = webSockets.every(({ text }) => isRefusal(dial.tries.get(text)?.error))
        if (isRefused || !(await this.#isPendingAfter(webSocketRetryMs, direct))) throw error
      }
    }
  }

  /** Returns early if `work` settles. */
  async #isPendingAfter(ms: number, work: Promise<unknown>): Promise<boolean> {
    return (await within(this.#clock, { ms }, Promise.allSettled([work]))) === expired
  }

  async #firstOf(candidates: readonly Candidate[], dial: Dial): Promise<Reached> {
    for (const { text, address } of candidates) {
      if (dial.isDone === true) break
      try {
        const limit = { clock: this.#clock, limitMs: dial.limitMs, outer: dial.signal }
        return { stream: await withTimeout(limit, (signal) => this.#dialAt(address, dial, signal)), address }
      } catch (error) {
        dial.tries.set(text, { address: text, error })
        if (dial.signal.aborted) break
      }
    }
    throw new Error('no address answered')
  }

  async #dialAt(address: Multiaddr, dial: Dial, signal: AbortSignal): Promise<PeerStream> {
    const { components, node } = this.#stack
    if (node.getConnections().length >= connectionsMax)
      throw new Error(`${connectionsMax} connections are already open`)
    // Each stream owns its connection and closes it. libp2p's dial queue would share one dial between callers.
    const connection = await components.transportManager.dial(address, { signal })
    claim(connection)
    const opened = dial.opening.then(async () => {
      if (dial.isDone === true) throw new Error('another address answered')
      const stream = await connection.newStream(protocols[dial.purpose], {
        signal,
        maxOutboundStreams: purposeStreamsMax,
        runOnLimitedConnection: true,
      })
      dial.isDone = true
      return this.#adopt(stream, connection, dial.purpose)
    })
    dial.opening = opened.catch((error: unknown) => connection.abort(thrownError(error)))
    return await opened
  }
}
