// Applies the limits of a definition's `connections` to one client.
import { Fault } from '../../../../runtime/faults/fault.ts'
import type { WebSocket } from 'ws'
import type { ConnectionOptions } from '../../../../runtime/definitions/connections.ts'
import type { AppClock } from '../../../platform/app-clock.ts'

/** Size of a frame that a connection sends to its entity. */
export const connectionFrameBytesMaxDefault = 1_048_576
/** Frames that a connection sends to its entity in one second. */
export const connectionFramesPerSecondMaxDefault = 1_000
/** Unsent bytes at which a connection is closed. */
export const connectionUnsentBytesMaxDefault = 16_777_216
/** `silenceMs` is divided into this many checks. */
const silenceChecks = 3

export class ConnectionLimits {
  readonly #options: ConnectionOptions
  readonly #clock: AppClock
  #secondEndMs = 0
  #frames = 0

  constructor(options: ConnectionOptions, clock: AppClock) {
    this.#options = options
    this.#clock = clock
  }

  /** @throws {Fault} `request-too-large` `rate-limited` */
  countFrame(bytes: number): void {
    const {
      frameBytesMax = connectionFrameBytesMaxDefault,
      framesPerSecondMax = connectionFramesPerSecondMaxDefault,
    } = this.#options
    if (bytes > frameBytesMax)
      throw new Fault(
        'request-too-large',
        `Cannot accept a frame of ${bytes} bytes: ${frameBytesMax} are allowed`,
        {
          hint: 'Send less, or raise connections.frameBytesMax.',
        },
      )
    const nowMs = this.#clock.now()
    if (nowMs >= this.#secondEndMs) [this.#secondEndMs, this.#frames] = [nowMs + 1_000, 0]
    if (++this.#frames > framesPerSecondMax)
      throw new Fault('rate-limited', `Cannot accept more than ${framesPerSecondMax} frames per second`, {
        hint: 'Send fewer, or raise connections.framesPerSecondMax.',
      })
  }

  /** Why a client gets no further message, if it has not read the earlier ones. */
  slowReaderFault({ bufferedAmount }: WebSocket): Fault | undefined {
    if (bufferedAmount <= (this.#options.unsentBytesMax ?? connectionUnsentBytesMaxDefault)) return undefined
    return new Fault('connection-lost', `Cannot send more: the client has not read ${bufferedAmount} bytes`, {
      hint: 'Send less, or show the data in a view, which skips what a slow client has missed.',
    })
  }

  /** Ends a socket that answers no ping within `silenceMs`. Returns a function that stops watching. */
  watchSilence(socket: WebSocket): (() => void) | undefined {
    const { silenceMs } = this.#options
    if (silenceMs === undefined) return undefined
    let quietChecks = 0
    const heard = (): void => void (quietChecks = 0)
    const check = (): void => {
      if (socket.isPaused) heard()
      if (++quietChecks > silenceChecks) return socket.terminate()
      if (quietChecks > 1) socket.ping()
      alarm = this.#clock.after(silenceMs / silenceChecks, check)
    }
    let alarm = this.#clock.after(silenceMs / silenceChecks, check)
    // One socket can be present at many entities.
    socket.setMaxListeners(0).on('message', heard).on('pong', heard)
    return () => {
      alarm.cancel()
      socket.off('message', heard).off('pong', heard)
    }
  }
}
