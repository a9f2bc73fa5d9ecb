// Backs off reactivation of a failed entity, so that a poison message cannot cause a tight loop.
import { backoffMs } from '../../../runtime/time/backoff.ts'
import type { FaultRecord } from '../../../runtime/faults/fault.ts'
import type { Exit } from '../../../runtime/protocol/exit.ts'

/** Initial cooldown; doubles with each failure. */
export const cooldownMsMin = 1_000
export const cooldownMsMax = 60_000
/** Failing entities whose cooldown a node remembers. The oldest is dropped. */
export const cooldownsKeptMax = 10_000

export interface Cooldown {
  /** From 1. */
  readonly attempt: number
  readonly untilMs: number
}

/** Returns the cooldown after a failure. The backoff resets after `cooldownMsMax` without one. */
export function nextCooldown(before: Cooldown | undefined, nowMs: number): Cooldown {
  const isRecent = before !== undefined && nowMs <= before.untilMs + cooldownMsMax
  const attempt = isRecent ? before.attempt + 1 : 1
  return { attempt, untilMs: nowMs + backoffMs(cooldownMsMin, attempt - 1, cooldownMsMax) }
}

export class Cooldowns {
  readonly #byPath = new Map<string, Cooldown & { readonly fault: FaultRecord | undefined }>()
  onFailure: (path: string, fault: FaultRecord) => void = () => undefined

  /** Whether activation is still blocked. */
  isCooling(path: string, nowMs: number): boolean {
    const cooldown = this.#byPath.get(path)
    return cooldown !== undefined && nowMs < cooldown.untilMs
  }

  /** The failure that started the last cooldown. */
  failureOf(path: string): FaultRecord | undefined {
    return this.#byPath.get(path)?.fault
  }

  /** The entities that have failed lately. One with waiting work fails again and again, and so stays among them. */
  *recentFailures(nowMs: number): Generator<[path: string, fault: FaultRecord]> {
    for (const [path, { fault, untilMs }] of this.#byPath)
      if (fault !== undefined && nowMs <= untilMs + cooldownMsMax) yield [path, fault]
  }

  /** Records a final exit and returns whether it starts a cooldown. */
  note(path: string, exit: Exit, nowMs: number): boolean {
    if (exit.cause !== 'failed') return false
    const cooldown = nextCooldown(this.#byPath.get(path), nowMs)
    this.#byPath.delete(path)
    if (this.#byPath.size >= cooldownsKeptMax) this.#forgetOldest()
    this.#byPath.set(path, { ...cooldown, fault: exit.fault })
    if (exit.fault !== undefined) this.onFailure(path, exit.fault)
    return true
  }

  #forgetOldest(): void {
    for (const path of this.#byPath.keys()) {
      this.#byPath.delete(path)
      return
    }
  }
}
