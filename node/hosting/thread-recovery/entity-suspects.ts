// Remembers the thread losses of entities between their activations, and which of them run in quarantine.
import { BoundedMap } from '../../../runtime/base/bounded-map.ts'
import type { LossDecision, LossRecord } from './loss-policy.ts'

/** Entities whose thread losses are remembered; the oldest is forgotten first. */
export const entitySuspectsMax = 100_000
/** How long an entity stays in quarantine when it is one of several suspects. */
export const suspectIsolationMsMax = 600_000

export class EntitySuspects {
  readonly #byPath = new BoundedMap<
    string,
    { readonly record: LossRecord; readonly isolatedUntilMs: number }
  >(entitySuspectsMax)

  recordOf(path: string): LossRecord | undefined {
    return this.#byPath.get(path)?.record
  }

  isIsolated(path: string, nowMs: number): boolean {
    return nowMs < (this.#byPath.get(path)?.isolatedUntilMs ?? 0)
  }

  /** An entity that was blamed alone stays in quarantine until the node restarts. */
  note({ path, record, act, isBlamed }: LossDecision, nowMs: number): void {
    const isCulprit =
      act === 'end' || (act === 'quarantine' && isBlamed === true) || this.isIsolated(path, Number.MAX_VALUE)
    const suspectUntilMs = act === 'quarantine' ? nowMs + suspectIsolationMsMax : 0
    this.#byPath.refresh(path, { record, isolatedUntilMs: isCulprit ? Infinity : suspectUntilMs })
  }
}
