// Dials a node, trying its addresses in order until a stream opens.
import { addressesMax, dialAddress } from './node-address.ts'
import { addressMsMax, connectionsMax, dialMsMax } from './stack.ts'
import { claim } from './components.ts'
import { dialFailed } from './dial-failure.ts'
import { protocols, purposeStreamsMax } from './purpose-protocols.ts'
import { thrownError } from './thrown-error.ts'
import { withTimeout } from './cancellation.ts'
import type { CancelSignal } from '../../runtime/contracts/cancel-signal.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Connection, Stream } from '@libp2p/interface'
import type { DialTarget, PeerStream, Purpose } from '../../runtime/contracts/transport.ts'
import type { FailedAttempt } from './dial-failure.ts'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { Stack } from './stack.ts'

/** Maximum concurrent dials. */
export const dialsUnderWayMax: number = 1_024

/** Takes ownership of a stream and its dedicated connection. */
type Adopt = (stream: Stream, connection: Connection, purpose: Purpose) => PeerStream

export class Dialer {
  readonly #stack: Stack
  readonly #clock: Clock
  readonly #adopt: Adopt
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
    const tries: FailedAttempt[] = []
    for (const text of addresses.slice(0, addressesMax)) {
      const address = dialAddress(text, peer)
      try {
        return await withTimeout(
          // An unresponsive address must not use up the time of the remaining ones.
          { clock: this.#clock, limitMs: addresses.length > 1 ? addressMsMax : dialMsMax, outer },
          async (signal) => await this.#dialAt(address, purpose, signal),
        )
      } catch (error) {
        tries.push({ address: text, error })
        if (outer.aborted) break
      }
    }
    throw dialFailed(`dial ${peer ?? 'a node'}`, tries)
  }

  async #dialAt(address: Multiaddr, purpose: Purpose, signal: AbortSignal): Promise<PeerStream> {
    const { components, node } = this.#stack
    if (node.getConnections().length >= connectionsMax)
      throw new Error(`${connectionsMax} connections are already open`)
    // Each stream owns its connection and closes it. libp2p's dial queue would share one dial between callers.
    const connection = await components.transportManager.dial(address, { signal })
    claim(connection)
    try {
      const stream = await connection.newStream(protocols[purpose], {
        signal,
        maxOutboundStreams: purposeStreamsMax,
        runOnLimitedConnection: true,
      })
      return this.#adopt(stream, connection, purpose)
    } catch (error) {
      connection.abort(thrownError(error))
      throw error
    }
  }
}
