// Remembers the stored work that has lost a thread, and the handlers whose other work may do the same.
import { BoundedMap } from '../../../runtime/base/bounded-map.ts'
import { stuckRetryMsBounds } from '../../../runtime/contracts/stuck.ts'
import { backoffMs } from '../../../runtime/time/backoff.ts'
import { handlerKey, workKey } from './withheld-work.ts'
import type { StoredAttempt, StuckFault } from '../../../runtime/contracts/stuck.ts'

/** Beyond this, the oldest culprit is forgotten. */
const culpritsMost = 1_000
/** A handler is trusted again after this many trials in a row have ended well, raised to the power of the shared threads it has lost. */
const passesBase = 4
const firstRetryMs = 10_000

type Work = Pick<StoredAttempt, 'path' | 'id' | 'name'>

interface SuspectHandler {
  readonly fault: StuckFault
  readonly sharedLosses: number
  passes: number
}

export class WorkSuspects {
  readonly #culprits = new BoundedMap<
    string,
    { readonly fault: StuckFault; readonly losses: number; readonly retryMs: number }
  >(culpritsMost)
  readonly #handlers = new Map<string, SuspectHandler>()

  /** What the workers must withhold. */
  faults(): Map<string, StuckFault> {
    const handlers = this.#handlers.entries().filter(([, handler]) => isSuspect(handler))
    return new Map([...this.#culprits, ...handlers].map(([key, { fault }]) => [key, fault]))
  }

  /** From when this work should be tried again; undefined unless it has itself lost a thread. */
  retryMsOf(work: Work): number | undefined {
    return this.#culprits.get(workKey(work))?.retryMs
  }

  isWithheld(work: Work): boolean {
    const handler = this.#handlers.get(handlerKey(work))
    return this.#culprits.has(workKey(work)) || (handler !== undefined && isSuspect(handler))
  }

  lost(
    work: Work,
    fault: StuckFault,
    { nowMs, wasTrial }: { readonly nowMs: number; readonly wasTrial: boolean },
  ): void {
    const losses = this.#culprits.get(workKey(work))?.losses ?? 0
    const retryMs = nowMs + backoffMs(firstRetryMs, losses, stuckRetryMsBounds.max)
    this.#culprits.set(workKey(work), { fault, losses: losses + 1, retryMs })
    // A known culprit says nothing new about the handler's other work.
    if (losses > 0) return
    this.#handlers.set(handlerKey(work), {
      fault: {
        ...fault,
        message: `It waits to be tried in a thread of its own, because "${work.name}" has lost a thread in "${work.path}"`,
      },
      sharedLosses: (this.#handlers.get(handlerKey(work))?.sharedLosses ?? 0) + (wasTrial ? 0 : 1),
      passes: 0,
    })
  }

  passed(work: Work): void {
    const handler = this.#handlers.get(handlerKey(work))
    if (handler !== undefined) handler.passes++
    this.#culprits.delete(workKey(work))
  }
}

function isSuspect({ passes, sharedLosses }: SuspectHandler): boolean {
  return passes < passesBase ** sharedLosses
}
