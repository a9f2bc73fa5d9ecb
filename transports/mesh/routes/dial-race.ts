// One dial that may use the direct link, a path through relays, or both. The first stream to open wins.
import { Fault } from '../../../runtime/faults/fault.ts'
import { isSamePath } from './path-policy.ts'
import type { CancelSignal } from '../../../runtime/contracts/cancel-signal.ts'
import type { PeerId, PeerStream, Purpose } from '../../../runtime/contracts/transport.ts'
import type { Via } from './path-policy.ts'

export interface DialRaceDeps {
  readonly peer: PeerId
  readonly purpose: Purpose
  readonly signal: CancelSignal
  open(via: Via, signal: CancelSignal): Promise<PeerStream>
  failed(via: Via): void
  ended(): void
}

export class DialRace {
  readonly purpose: Purpose
  /** Rejects with the direct dial's fault, which tells the failure detector whether the process is gone. */
  readonly result: Promise<PeerStream>
  readonly #deps: DialRaceDeps
  readonly #settle = Promise.withResolvers<PeerStream>()
  #direct: AbortController | undefined = undefined
  #directFailure: { readonly error: unknown } | undefined = undefined
  #routed: { readonly via: Via; readonly controller: AbortController } | undefined = undefined
  #isOver = false
  readonly #onAbort = (): void => this.cancel()

  constructor(deps: DialRaceDeps) {
    this.#deps = deps
    this.purpose = deps.purpose
    this.result = this.#settle.promise
    deps.signal.addEventListener('abort', this.#onAbort, { once: true })
  }

  /** Starts an attempt on a path. It replaces an attempt through other relays, but not the direct one. */
  try(via: Via): void {
    if (this.#deps.signal.aborted) this.cancel()
    if (this.#isOver) return
    if (via.length === 0) {
      if (this.#direct === undefined) void this.#attempt(via, (this.#direct = new AbortController()))
    } else if (!this.isTrying(via)) {
      this.#routed?.controller.abort()
      this.#routed = { via, controller: new AbortController() }
      void this.#attempt(via, this.#routed.controller)
    }
  }

  /** Whether an attempt through these relays is in progress. */
  isTrying(via: Via): boolean {
    return this.#routed !== undefined && isSamePath(this.#routed.via, via)
  }

  /** Gives up the attempt through relays. The dial goes on only if a direct attempt is in progress. */
  dropRoute(): void {
    if (this.#routed === undefined) return
    this.#routed.controller.abort()
    this.#routed = undefined
    if (this.#direct === undefined || this.#directFailure !== undefined) this.cancel()
  }

  cancel(): void {
    if (this.#isOver) return
    this.#end(undefined)
    this.#settle.reject(this.#directFailure?.error ?? cancelled(this.#deps.peer))
  }

  async #attempt(via: Via, controller: AbortController): Promise<void> {
    try {
      const stream = await this.#deps.open(via, controller.signal)
      if (controller.signal.aborted) return stream.abort(new Error('another path was chosen'))
      this.#end(controller)
      this.#settle.resolve(stream)
    } catch (error) {
      if (controller.signal.aborted) return
      if (via.length === 0) this.#directFailure = { error }
      else this.#routed = undefined
      this.#deps.failed(via)
      if (this.#routed !== undefined) return
      if (this.#directFailure === undefined) this.try([])
      else this.cancel()
    }
  }

  #end(winner: AbortController | undefined): void {
    this.#isOver = true
    this.#deps.signal.removeEventListener('abort', this.#onAbort)
    for (const one of [this.#direct, this.#routed?.controller]) if (one !== winner) one?.abort()
    this.#deps.ended()
  }
}

function cancelled(peer: PeerId): Fault {
  return new Fault('peer-unreachable', `Cannot dial ${peer}: no path responded in time`, {
    hint: 'Check that the node is running and reachable.',
    details: { peer },
  })
}
