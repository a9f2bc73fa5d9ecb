// Keeps a worker from running stored work that may cost it its thread. `WorkTrials` decides which work that is.
import type { StoredAttempt, StuckFault } from '../../../runtime/contracts/stuck.ts'

export interface Suspicions {
  /** By `handlerKey` or `workKey`: why the work is withheld. */
  readonly faults: ReadonlyMap<string, StuckFault>
  /** The `workKey` that this thread may run nevertheless. */
  readonly onTrial?: string | undefined
}

export function handlerKey({ path, name }: Pick<StoredAttempt, 'path' | 'name'>): string {
  return `${path.slice(0, path.indexOf('/'))} ${name}`
}

export function workKey({ path, id }: Pick<StoredAttempt, 'path' | 'id'>): string {
  return `${path} ${id}`
}

export class WithheldWork {
  suspicions: Suspicions = { faults: new Map() }
  readonly #notify: (method: 'work-withheld' | 'trial-began', attempt: StoredAttempt) => void

  constructor(notify: (method: 'work-withheld' | 'trial-began', attempt: StoredAttempt) => void) {
    this.#notify = notify
  }

  /** Returns the fault with which the work is stuck, if it must not run here. */
  check(attempt: StoredAttempt): StuckFault | undefined {
    const { faults, onTrial } = this.suspicions
    if (faults.size === 0) return undefined
    if (workKey(attempt) === onTrial) {
      this.#notify('trial-began', attempt)
      return undefined
    }
    const fault = faults.get(workKey(attempt)) ?? faults.get(handlerKey(attempt))
    if (fault !== undefined) this.#notify('work-withheld', attempt)
    return fault
  }
}
