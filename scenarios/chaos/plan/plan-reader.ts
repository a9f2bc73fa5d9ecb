// Looks up built-in chaos plans, and parses and validates plan files.
import * as v from 'valibot'
import { choice, list, matching, object, parse, pathText, whole } from '../../../actors/shared/schemas.ts'
import { builtInPlans, chaosMsMax, chaosNodesMax, defaultPlan, stepsMax } from './chaos-plan.ts'
import { allFaults } from '../faults/catalogue.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { isRecord } from '../../../runtime/base/predicates.ts'
import type { ChaosPlan } from './chaos-plan.ts'

const word = matching(/^[\w.-]{1,64}$/, 'must be a name of letters, digits, ".", "_" and "-"')
const fault = choice(allFaults.map((one) => one.name))
const [time, pause] = [whole(0, chaosMsMax), whole(0, 600_000)]
const fraction = 'must be a number from 0 to 1'
const planSchema = object({
  name: word,
  nodes: whole(1, chaosNodesMax),
  threads: whole(0, 8),
  rootsEach: whole(1, 20),
  driveEveryMs: whole(5, 60_000),
  lastsMs: time,
  faults: list(fault, allFaults.length),
  restMs: v.pipe(
    v.strictTuple([pause, pause], 'must be two numbers'),
    v.check(([min, max]) => min <= max, 'must have the smaller number first'),
  ),
  overlap: v.pipe(v.number(fraction), v.minValue(0, fraction), v.maxValue(1, fraction)),
  healMs: whole(1_000, 600_000),
  steps: v.exactOptional(list(object({ atMs: time, fault, on: word, lastsMs: time }), stepsMax)),
})

/** Finds a built-in plan. */
export function planNamed(name: string): ChaosPlan | undefined {
  return builtInPlans.find((plan) => plan.name === name)
}

/** Omitted fields come from the `default` plan. @throws {Fault} `plan-invalid` */
export function readPlan(text: string, file: string): ChaosPlan {
  function invalid(problem: string): never {
    throw new Fault('plan-invalid', `Cannot read the chaos plan ${file}: ${problem}`, {
      hint: 'Write one JSON object with the fields that differ from the default plan.',
      details: { file },
    })
  }
  let given: unknown
  try {
    given = JSON.parse(text)
  } catch (error) {
    invalid((error as Error).message)
  }
  if (!isRecord(given)) invalid('expected a JSON object')
  return parse(planSchema, { ...defaultPlan, ...given }, (path, problem) =>
    invalid(`"${pathText('', path)}" ${problem}`),
  )
}
