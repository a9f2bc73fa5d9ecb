// The phase of a service's shutdown, which its listener, its sockets and its clients' moves all read.
import { invariant } from '../../../runtime/base/invariant.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'

/**
 * `leaving`: readiness fails and no socket opens, but requests are served · `refusing`: new requests get 503 ·
 * `ending`: the apps' streams end too.
 */
const phases = ['serving', 'leaving', 'refusing', 'ending'] as const
export type ServicePhase = (typeof phases)[number]

export class RequestGate {
  /** HTTP requests and WebSocket calls in progress, and completed requests by the first digit of their status. */
  readonly counts: { active: number; readonly completed: number[] } = { active: 0, completed: [] }
  /** Apps' streams over WebSockets, which a stop with a timeout waits for. */
  socketStreams = 0
  readonly #refusal: Fault
  readonly #refusing = new AbortController()
  readonly #ending = new AbortController()
  /** Aborts with the phase `refusing`. */
  readonly stopping: AbortSignal = this.#refusing.signal
  /** Aborts with the phase `ending`. */
  readonly streamsEnding: AbortSignal = this.#ending.signal
  #phase: ServicePhase = 'serving'

  constructor(refusal: Fault) {
    this.#refusal = refusal
  }

  get phase(): ServicePhase {
    return this.#phase
  }

  enter(phase: Exclude<ServicePhase, 'serving'>): void {
    invariant(phases.indexOf(phase) >= phases.indexOf(this.#phase), 'A shutdown cannot go back a phase')
    this.#phase = phase
    if (phase !== 'leaving') this.#refusing.abort(this.#refusal)
    if (phase === 'ending') this.#ending.abort(this.#refusal)
  }
}

/** An operator's command concerns the node that it was sent to, and its stream, such as a log, may never end. */
export function isForUsers({ role }: { readonly role?: string | undefined }): boolean {
  return role === 'public' || role === 'user'
}
