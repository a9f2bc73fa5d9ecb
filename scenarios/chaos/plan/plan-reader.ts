// Looks up built-in chaos plans, and parses and validates plan files.
import { builtInPlans, chaosMsMax, chaosNodesMax, defaultPlan, stepsMax } from './chaos-plan.ts'
import { allFaults } from '../faults/catalogue.ts'
import { Fault } from '../../../runtime/fault.ts'
import type { ChaosPlan, ChaosStep } from './chaos-plan.ts'

type Fields = Readonly<Record<string, unknown>>
type Check = (value: unknown) => boolean

const isText: Check = (value) => typeof value === 'string' && /^[\w.-]{1,64}$/.test(value)
const isFault: Check = (value) => allFaults.some(({ name }) => name === value)
const isRange: Check = (value) => isListOf(whole(0, 600_000), 2)(value) && (value as number[]).every(isRising)

/** A validator and a description for each field. */
const fields: Readonly<Record<keyof ChaosPlan, readonly [is: Check, tells: string]>> = {
  name: [isText, 'a name of letters, digits, ".", "_" and "-"'],
  nodes: [whole(1, chaosNodesMax), `a whole number from 1 to ${chaosNodesMax}`],
  threads: [whole(0, 8), 'a whole number from 0 to 8'],
  rootsEach: [whole(1, 20), 'a whole number from 1 to 20'],
  driveEveryMs: [whole(5, 60_000), 'milliseconds from 5 to 60000'],
  lastsMs: [whole(0, chaosMsMax), `milliseconds up to ${chaosMsMax}`],
  faults: [isListOf(isFault, allFaults.length), 'a list of faults; "troupe chaos faults" shows them'],
  restMs: [isRange, 'two numbers of milliseconds up to 600000, the smaller one first'],
  overlap: [(value) => typeof value === 'number' && value >= 0 && value <= 1, 'a number from 0 to 1'],
  healMs: [whole(1_000, 600_000), 'milliseconds from 1000 to 600000'],
  steps: [isListOf(isStep, stepsMax), `up to ${stepsMax} steps { atMs, fault, on, lastsMs }`],
}

/** Finds a built-in plan. */
export function planNamed(name: string): ChaosPlan | undefined {
  return builtInPlans.find((plan) => plan.name === name)
}

/** Omitted fields come from the `default` plan. @throws {Fault} `plan-invalid` */
export function readPlan(text: string, file: string): ChaosPlan {
  const plan = { ...defaultPlan, ...parsed(text, file) }
  for (const [name, value] of Object.entries(plan)) {
    const field = (fields as Readonly<Record<string, readonly [Check, string] | undefined>>)[name]
    if (field === undefined)
      throw invalid(file, `there is no field "${name}"`, `Use ${Object.keys(fields).join(', ')}.`)
    const [is, tells] = field
    if (!is(value)) throw invalid(file, `"${name}" is invalid`, `Write ${tells}.`)
  }
  return plan
}

function parsed(text: string, file: string): Fields {
  try {
    const value: unknown = JSON.parse(text)
    if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Fields
  } catch (cause) {
    throw invalid(file, cause instanceof Error ? cause.message : String(cause), 'Write one JSON object.')
  }
  throw invalid(file, 'expected a JSON object', 'Write one JSON object.')
}

function isStep(value: unknown): boolean {
  const { atMs, fault, on, lastsMs, ...rest } = Object(value) as Partial<ChaosStep>
  const isTimed = whole(0, chaosMsMax)(atMs) && whole(0, chaosMsMax)(lastsMs)
  return isTimed && isFault(fault) && isText(on) && Object.keys(rest).length === 0
}

function whole(min: number, max: number): Check {
  return (value) => Number.isInteger(value) && (value as number) >= min && (value as number) <= max
}

function isListOf(is: Check, countMax: number): Check {
  return (value) => Array.isArray(value) && value.length <= countMax && value.every((one) => is(one))
}

function isRising(value: number, index: number, all: readonly number[]): boolean {
  return index === 0 || value >= (all[index - 1] ?? 0)
}

function invalid(file: string, how: string, hint: string): Fault {
  return new Fault('plan-invalid', `Cannot read the chaos plan ${file}: ${how}`, { hint, details: { file } })
}
