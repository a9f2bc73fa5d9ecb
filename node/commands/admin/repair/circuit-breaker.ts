// Refuses requests that keep failing, and lets one through each second to notice the recovery.
import { BoundedMap } from '../../../../runtime/base/bounded-map.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'

const failuresToOpen = 10
const probeIntervalMs = 1_000
/** Failing circuits that a breaker remembers in one thread. The one that failed longest ago closes first. */
const breakerCircuitsMax = 10_000

/** Each message name and `breakerKey` has its own circuit, so that the requests that work stay available. */
export class CircuitBreaker {
  readonly #code: string
  readonly #circuits = new BoundedMap<string, { failures: number; probeMs: number; cause: string }>(
    breakerCircuitsMax,
  )

  /** @param code the fault that counts as a failure; any other is an answer */
  constructor(code: string) {
    this.#code = code
  }

  /** Returns the fault for a request that must not run. */
  refusal(key: string, name: string, nowMs: number): Fault | undefined {
    const circuit = this.#circuits.get(key)
    if (circuit === undefined || circuit.failures < failuresToOpen) return undefined
    if (nowMs >= circuit.probeMs) {
      circuit.probeMs = nowMs + probeIntervalMs
      return undefined
    }
    return new Fault(
      'circuit-open',
      `Cannot handle "${name}": its last ${circuit.failures} handlers failed: ${circuit.cause}`,
      {
        hint: 'The message was not handled. Retry in a second.',
      },
    )
  }

  succeeded(key: string): void {
    this.#circuits.delete(key)
  }

  failed(key: string, error: unknown): void {
    const { failures = 0, probeMs = 0 } = this.#circuits.get(key) ?? {}
    this.#circuits.delete(key)
    if ((Fault.is(error) ? error.code : 'handler-failed') !== this.#code) return
    const cause = error instanceof Error ? error.message.slice(0, 200) : 'unknown error'
    this.#circuits.set(key, { failures: failures + 1, probeMs, cause })
  }
}
