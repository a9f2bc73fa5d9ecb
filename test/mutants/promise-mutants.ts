// Each removes one of the rules by which a state is stored as it was left, and an effect happens once.
import type { Mutant } from './mutant.ts'

export const promiseMutants: readonly Mutant[] = [
  {
 name: "states: a state is not checked before it is compared", file: "runtime/durable/atomic/saved-state.ts", find: "if (this.#treeInUse === undefined) this.#check()", plant: "", tests: ["test/properties/states/verdicts.slow.test.ts"] },
  {
 name: "states: a converted state is not checked", file: "runtime/durable/state/replay.ts", find: "if (isEntityState && this.conversion !== 'none') checkConverted(this.state, id, valuesMax)", plant: "", tests: ["test/properties/states/verdicts.slow.test.ts"] },
  {
 name: "states: the items of a list are not watched", file: "runtime/durable/atomic/direct-change-check.ts", find: "for (const item of items) values.push(item)", plant: "", tests: ["test/properties/states/verdicts.slow.test.ts"] },
  {
 name: "states: a patch meets another base", file: "runtime/durable/state/replay.ts", find: "if (hasLostBase) return", plant: "", tests: ["test/properties/states/lost-records.test.ts"] },
  {
 name: "states: a restart forgets the replaced states", file: "runtime/durable/recovery.ts", find: "definition.keepsState ? replacedBy : undefined", plant: "undefined", tests: ["test/properties/states/lost-records.test.ts"] },
  {
 name: "states: an erasure leaves no mark", file: "runtime/durable/atomic/atomic.ts", find: "if (log.willHaveData === false) stageErasureMark(log.owner)", plant: "", tests: ["test/properties/states/copies.integration.test.ts"] },
  {
 name: "states: a damaged row is returned", file: "node/features/queries/indexes/index-reader.ts", find: "if (damaged.length === 0) return found", plant: "if (damaged.length >= 0) return found", tests: ["test/properties/states/copies.integration.test.ts"] },
  {
 name: "states: a changed default passes the check", file: "node/apps/release-check/field-changes.ts", find: "if (before !== null && before !== ", plant: "if (false && before !== ", tests: ["test/properties/states/copies.integration.test.ts"] },
  {
 name: "effects: a run undoes behind an effect", file: "node/features/workflows/history/rules.ts", find: "pausesBehindEffects: started.guardsEffects === true", plant: "pausesBehindEffects: false", tests: ["test/properties/effects/runs.slow.test.ts"] },
  {
 name: "effects: a changed ask gets the old result", file: "node/features/workflows/history/rules.ts", find: "pausesAtChangedAsks: started.guardsEffects === true", plant: "pausesAtChangedAsks: false", tests: ["test/properties/effects/runs.slow.test.ts"] },
  {
 name: "effects: a command claims nothing", file: "node/apps/run-as-caller.ts", find: "contextErrand()?.keyedCall : claims", plant: "contextErrand()?.keyedCall : undefined", tests: ["test/properties/effects/keys.test.ts"] },
  {
 name: "effects: a step's key expires", file: "runtime/durable/keys/idempotent-ask.ts", find: "request.isKept === true", plant: "false", tests: ["test/properties/effects/keys.test.ts"] },
  {
 name: "effects: a tell has no key", file: "runtime/messaging/ref.ts", find: "const nextKey = options?.reliable === true ? undefined : contextKeys(cause)", plant: "const nextKey = undefined", tests: ["test/properties/effects/keys.test.ts"] },
  {
 name: "effects: every replaces another timer", file: "runtime/durable/timers/entity-timer.ts", find: "if (!isStarting && key === undefined)", plant: "if (!isStarting && key === undefined && periodMs === undefined)", tests: ["test/properties/effects/timers.test.ts"] },
  {
 name: "effects: a refused timer vanishes", file: "runtime/durable/timers/reminders.ts", find: "if (internalKindOf(timer) === undefined)", plant: "if (false)", tests: ["test/properties/effects/timers.test.ts"] },
  {
 name: "effects: a start hook's timer ends at a restart", file: "runtime/durable/timers/revival.ts", find: "this.#keys.add(key)", plant: "void key", tests: ["test/properties/effects/timers.test.ts"] },
]
