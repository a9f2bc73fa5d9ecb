// Validates command input against the declared parameters and applies defaults.
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { suggestName } from '../../../runtime/faults/suggest-name.ts'
import { durationText, optionWords, usageOf } from './usage.ts'
import type { AnyParameter } from './parameters.ts'
import type { AnySignature } from './signature.ts'

type Declared = Pick<AnySignature, 'name' | 'parameters'>

/** Characters of a refused value that are shown. */
const shownMax = 60

/**
 * Validates external values and fills in defaults. The result has the input type that the parameters describe.
 * @throws {Fault} `argument-missing` `argument-invalid` `option-unknown`
 */
export function inputOf(
  signature: Declared,
  given: Readonly<Record<string, unknown>>,
): Record<string, unknown> {
  const { parameters } = signature
  const names = Object.keys(parameters)
  for (const key of Object.keys(given)) if (!names.includes(key)) throw optionUnknown(signature, key, true)
  const input: Record<string, unknown> = {}
  for (const name of names)
    input[name] = valueOf(signature, name, parameters[name] as AnyParameter, given[name])
  return input
}

/** @param isKey the name is a key of an object, not a word of a command line */
export function optionUnknown(signature: Declared, name: string, isKey: boolean = false): Fault {
  const options = isKey ? Object.keys(signature.parameters) : optionWords(signature)
  const near = suggestName(name, options)
  const all = options.length === 0 ? 'It takes no options.' : `Valid options: ${options.join(', ')}.`
  return new Fault(
    'option-unknown',
    `Cannot run "${signature.name}": unknown option "${escapeText(name, shownMax)}"`,
    {
      hint: near === undefined ? all : `Did you mean ${near}? ${all}`,
    },
  )
}

/** Identifies a parameter of a command. */
export interface ArgumentPlace {
  readonly command: string
  readonly name: string
}

export function argumentInvalid(
  { command, name }: ArgumentPlace,
  value: unknown,
  allowed: string,
  hint: string = `Pass ${allowed}; see "help ${command}".`,
): Fault {
  const kind = typeof value === 'object' ? 'an object' : `a ${typeof value}`
  const shown = typeof value === 'string' ? `"${escapeText(value, shownMax)}"` : kind
  return new Fault('argument-invalid', `Cannot run "${command}": ${name} is ${shown}, not ${allowed}`, {
    hint,
    details: { parameter: name },
  })
}

function valueOf(signature: Declared, name: string, parameter: AnyParameter, value: unknown): unknown {
  if (value === undefined) {
    if (!parameter.isRequired) return parameter.fallback
    throw new Fault('argument-missing', `Cannot run "${signature.name}": ${name.toUpperCase()} is missing`, {
      hint: `Usage: ${usageOf(signature)}`,
    })
  }
  const values: readonly unknown[] = parameter.isRepeated === true && Array.isArray(value) ? value : [value]
  for (const one of values) checkValue({ command: signature.name, name }, parameter, one)
  return value
}

function checkValue(place: ArgumentPlace, parameter: AnyParameter, value: unknown): void {
  switch (parameter.kind) {
    case 'payload':
    case 'json':
    case 'content':
      return
    case 'number':
      checkFinite(place, parameter, value)
      return
    case 'flag':
      if (parameter.max !== undefined && typeof value === 'number') checkNumber(place, parameter, value)
      else if (typeof value !== 'boolean') throw argumentInvalid(place, value, 'true or false')
      return
    case 'count':
    case 'duration':
      checkNumber(place, parameter, value)
      return
    case 'choice':
      checkChoice(place, parameter, value)
      return
    default:
      if (typeof value === 'number' && parameter.mayBeNumber === true) return
      if (typeof value !== 'string' || (value === '' && parameter.mayBeEmpty !== true))
        throw argumentInvalid(place, value, `a ${parameter.kind}`)
  }
}

function checkNumber(place: ArgumentPlace, parameter: AnyParameter, value: unknown): void {
  const { min = 0, max = Number.MAX_SAFE_INTEGER } = parameter
  const isTime = parameter.kind === 'duration'
  if (typeof value === 'number' && value >= min && value <= max && (isTime || Number.isInteger(value))) return
  const allowed = isTime
    ? `${typeof value === 'number' ? 'a duration' : 'a number of milliseconds'} from ${durationText(min)} to ${durationText(max)}`
    : `a whole number from ${min} to ${max}`
  const shown = typeof value === 'number' ? (isTime ? durationText(value) : String(value)) : value
  throw argumentInvalid(place, shown, allowed)
}

function checkFinite(place: ArgumentPlace, parameter: AnyParameter, value: unknown): void {
  const { min = -Infinity, max = Infinity } = parameter
  if (typeof value !== 'number') throw argumentInvalid(place, value, 'a number')
  if (!Number.isFinite(value) || value < min || value > max)
    throw argumentInvalid(place, String(value), `a finite number from ${min} to ${max}`)
}

function checkChoice(place: ArgumentPlace, parameter: AnyParameter, value: unknown): void {
  const choices = parameter.choices ?? []
  if (typeof value === 'string' && choices.includes(value)) return
  const near = typeof value === 'string' ? suggestName(value, choices) : undefined
  const allowed = `one of ${choices.join(', ')}`
  throw argumentInvalid(
    place,
    value,
    allowed,
    near === undefined ? undefined : `Did you mean ${near}? Valid values: ${choices.join(', ')}.`,
  )
}
