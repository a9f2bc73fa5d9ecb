// Measures a direct link that its session does not use at present, to find out when it has recovered.
import { PathQuality } from './path-quality.ts'
import { probeEveryMsBounds } from './path-monitor.ts'
import type { CancelSignal } from '../../../runtime/contracts/cancel-signal.ts'
import type { PeerStream } from '../../../runtime/contracts/transport.ts'

/** Backoff between attempts to connect over a failed direct link. */
export const directProbeRetryMsBounds = { min: 1_000, max: 5_000 } as const
const dialMs = 10_000
const responseMs = 2_000

export interface DirectProbeDeps {
  now(): number
  /** Opens a stream on which the peer echoes every byte. */
  dial(signal: CancelSignal): Promise<PeerStream>
  isStalled(): boolean
}

export class DirectProbe {
  readonly #deps: DirectProbeDeps
  #dial: AbortController | undefined = undefined
  #stream: PeerStream | undefined = undefined
  #sentMs: number | undefined = undefined
  /** When the next step is due: a dial, a probe or a timeout. */
  #dueMs = 0
  #retryMs: number = directProbeRetryMsBounds.min
  /** Undefined while the link is down. */
  quality: PathQuality | undefined = undefined

  constructor(deps: DirectProbeDeps) {
    this.#deps = deps
  }

  check(): void {
    const nowMs = this.#deps.now()
    if (nowMs < this.#dueMs) return
    if (this.#dial !== undefined || this.#sentMs !== undefined) this.#failed()
    else if (this.#stream === undefined) void this.#connect()
    else {
      this.#sentMs = nowMs
      this.#dueMs = nowMs + responseMs
      this.#stream.write(Uint8Array.of(0))
    }
  }

  close(): void {
    const [dial, stream] = [this.#dial, this.#stream]
    this.#dial = this.#stream = this.#sentMs = this.quality = undefined
    dial?.abort()
    stream?.abort(new Error('the probe has ended'))
  }

  async #connect(): Promise<void> {
    const dial = new AbortController()
    this.#dial = dial
    this.#dueMs = this.#deps.now() + dialMs
    const stream = await this.#deps.dial(dial.signal).catch(() => undefined)
    if (this.#dial !== dial) return stream?.abort(new Error('the probe has ended'))
    this.#dial = undefined
    if (stream === undefined) return this.#failed()
    this.#stream = stream
    this.#dueMs = 0
    stream.listen({
      data: () => {
        if (this.#stream === stream) this.#echoed()
      },
      drained: () => undefined,
      closed: () => {
        if (this.#stream === stream) this.#failed()
      },
    })
  }

  #echoed(): void {
    if (this.#sentMs === undefined) return
    this.quality ??= new PathQuality()
    this.quality.record(this.#deps.now() - this.#sentMs, this.#deps.isStalled())
    this.#dueMs = this.#sentMs + probeEveryMsBounds.min
    this.#sentMs = undefined
    this.#retryMs = directProbeRetryMsBounds.min
  }

  #failed(): void {
    this.close()
    this.#dueMs = this.#deps.now() + this.#retryMs
    this.#retryMs = Math.min(2 * this.#retryMs, directProbeRetryMsBounds.max)
  }
}
