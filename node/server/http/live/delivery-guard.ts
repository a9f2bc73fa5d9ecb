// Holds an entity's data for a client until the client's access has been confirmed again.
//
// An entity can remove a member and store a secret in its next record. A periodic check would let that record through.
// So where access depends on the entity itself, a check that began after the data was read precedes its delivery.
import type { CheckOccasion } from '../../../apps/self-checks.ts'
import type { Cancellation } from '../sockets/cancellation.ts'
import type { Caller } from '../../../commands/framework/access.ts'

/** The entity or topic whose data an open operation delivers. */
export interface Subject {
  readonly path: string
  /** The access rule consults this entity, it belongs to a tenant, or the caller has its seat there through another socket. */
  readonly decidesAccess: (caller: Caller) => boolean
  /** The data travels apart from the entity's output to its connections, so it could overtake a `close`. */
  readonly mayOvertake: boolean
  readonly recheck: (caller: Caller, occasion?: CheckOccasion) => Promise<unknown>
}

/** Rejects if the client may not get the data. Returns undefined if there is nothing to check. */
export type AccessCheck = () => Promise<unknown> | undefined

export class DeliveryGuard {
  readonly #controller: Cancellation
  readonly #check: AccessCheck
  /** Deliveries for the next check. Undefined while no check is running. */
  #waiting: (() => void)[] | undefined

  /** @param controller is aborted when a check fails */
  constructor(controller: Cancellation, check: AccessCheck) {
    this.#controller = controller
    this.#check = check
  }

  /** Deliveries keep their order, and those that arrive during one check share the next. */
  pass(deliver: () => void): void {
    if (this.#waiting !== undefined) return void this.#waiting.push(deliver)
    const checking = this.#check()
    if (checking !== undefined) this.#deliverAfter(checking, [deliver])
    else if (!this.#controller.aborted) deliver()
  }

  #deliverAfter(checking: ReturnType<AccessCheck>, deliveries: readonly (() => void)[]): void {
    const release = (): void => {
      for (const deliver of deliveries) if (!this.#controller.aborted) deliver()
      const waiting = this.#waiting ?? []
      this.#waiting = undefined
      if (waiting.length > 0) this.#deliverAfter(this.#check(), waiting)
    }
    if (checking === undefined) return release()
    this.#waiting = []
    checking.then(release).catch((error: unknown) => this.#controller.abort(error))
  }
}
