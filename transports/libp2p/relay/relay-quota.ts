// A token bucket per peer for relayed traffic. A peer over its quota is paused; no data is dropped.
import { BoundedMap } from '../../../runtime/base/bounded-map.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { PeerId } from '../../../runtime/contracts/transport.ts'
import type { SecureConnection } from '../secure-connection.ts'

/** Bytes a second for each peer that sends through a relay. */
export const relayBytesPerSecondDefault: number = 67_108_864
/** Burst size, in seconds of quota. */
export const relayBurstSecondsMax: number = 1
/** Maximum tracked peers. The least recently used is evicted. */
export const relayPeersMax: number = 10_000

interface TokenBucket {
  bytes: number
  atMs: number
}

export class RelayQuota {
  /** Bytes charged since the start, and those of them that exceeded the quota. */
  readonly traffic: { bytes: number; throttledBytes: number } = { bytes: 0, throttledBytes: 0 }
  readonly #clock: Clock
  readonly #bytesPerSecond: number
  readonly #buckets = new BoundedMap<PeerId, TokenBucket>(relayPeersMax)
  readonly #paused = new WeakSet<SecureConnection>()

  constructor(clock: Clock, bytesPerSecond: number) {
    this.#clock = clock
    this.#bytesPerSecond = bytesPerSecond
  }

  /** Charges bytes already received, and pauses the connection until any deficit is refilled. */
  take(secureConnection: SecureConnection, bytes: number): void {
    const { peer } = secureConnection.proven
    const bucket = this.#bucket(peer)
    bucket.bytes -= bytes
    this.traffic.bytes += bytes
    if (bucket.bytes < 0) this.traffic.throttledBytes += bytes
    if (bucket.bytes >= 0 || this.#paused.has(secureConnection)) return
    this.#paused.add(secureConnection)
    secureConnection.setPaused(true)
    const waitMs = (-bucket.bytes / this.#bytesPerSecond) * 1_000
    this.#clock.alarm(this.#clock.now() + waitMs, () => {
      this.#paused.delete(secureConnection)
      secureConnection.setPaused(false)
    })
  }

  #bucket(peer: PeerId): TokenBucket {
    const nowMs = this.#clock.now()
    const most = this.#bytesPerSecond * relayBurstSecondsMax
    const bucket = this.#buckets.get(peer) ?? { bytes: most, atMs: nowMs }
    bucket.bytes = Math.min(most, bucket.bytes + ((nowMs - bucket.atMs) / 1_000) * this.#bytesPerSecond)
    bucket.atMs = nowMs
    this.#buckets.refresh(peer, bucket)
    return bucket
  }
}
