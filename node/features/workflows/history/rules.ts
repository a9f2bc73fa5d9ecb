// The rules of a run, which follow from the release that has started it. An open run never gets another rule.
import type { History } from './history.ts'

export interface RunRules {
  /** A step numbers its transactions for each deciding entity, instead of across all of them. */
  readonly countsTransactionsByEntity: boolean
  /** It may have caught the refusal of a negative delay, which a replay must then meet again. */
  readonly mayRefuseDelays: boolean
  /** It may have begun when two calls could share a child. */
  readonly mayRepeatChild: boolean
  /** Its children get their inputs as they were at the call. */
  readonly copiesInputs: boolean
  /** Its creating messages are refused by an entity that exists. */
  readonly createsOnce: boolean
  /** It pauses instead of undoing a step behind a later or parallel one that has taken effect and cannot be undone. */
  readonly pausesBehindEffects: boolean
  /** It pauses if a replay computes another payload for a recorded `flow.ask`. */
  readonly pausesAtChangedAsks: boolean
  /** Its steps record the entities that they change, so that another attempt does not make a second one. */
  readonly claimsEntities: boolean
}

export function rulesOf(started: History): RunRules {
  const hasOldBehaviour = started.countsByEntity !== true || started.mayRefuseDelays === true
  return {
    countsTransactionsByEntity: started.countsByEntity === true,
    mayRefuseDelays: hasOldBehaviour,
    mayRepeatChild: hasOldBehaviour,
    copiesInputs: started.copiesInputs === true,
    createsOnce: started.createsOnce === true,
    pausesBehindEffects: started.guardsEffects === true,
    pausesAtChangedAsks: started.guardsEffects === true,
    claimsEntities: started.guardsEffects === true,
  }
}
