// A stall or a slowdown as a series of pauses, so that every mode of a scenario gives it the same shape.
import { Fault } from 'troupe'

/** Duration of a scenario's stall or slowdown, in milliseconds. */
export const disruptionMsMax = 60_000

export interface Disruption {
  readonly kind: 'stall' | 'slow'
  readonly lastsMs: number
}

export interface PauseTarget {
  nowMs(): number
  /** Keeps the node from running for this long. */
  pause(ms: number): unknown
  /** Lets the node run for this long. */
  run(ms: number): Promise<unknown>
}

/** A slowed node runs for a tenth of the time. */
const slowCycle = { pausedMs: 90, runningMs: 10 }

/** @throws {Fault} `argument-invalid` */
export function checkDisruption({ kind, lastsMs }: Disruption): void {
  if (Number.isFinite(lastsMs) && lastsMs >= 1 && lastsMs <= disruptionMsMax) return
  throw new Fault('argument-invalid', `Cannot ${kind} a node for ${lastsMs} ms`, {
    hint: `Give a duration from 1 to ${disruptionMsMax} ms.`,
  })
}

export async function applyPauses({ kind, lastsMs }: Disruption, target: PauseTarget): Promise<void> {
  if (kind === 'stall') return void (await target.pause(lastsMs))
  const endMs = target.nowMs() + lastsMs
  for (let leftMs = lastsMs; leftMs > 0; leftMs = endMs - target.nowMs()) {
    await target.pause(Math.min(leftMs, slowCycle.pausedMs))
    await target.run(slowCycle.runningMs)
  }
}
