// Builds usage lines from command signatures.
import type { AnyParameter } from './parameters.ts'
import type { AnySignature } from './signature.ts'

/** Parameters in declaration order. */
export function parametersOf(
  signature: Pick<AnySignature, 'parameters'>,
): [name: string, parameter: AnyParameter][] {
  return Object.entries(signature.parameters)
}

/** Those that help and completion show. */
export function shownParametersOf(
  signature: Pick<AnySignature, 'parameters'>,
): [name: string, parameter: AnyParameter][] {
  return parametersOf(signature).filter(([, { isHidden }]) => isHidden !== true)
}

/** `tell ACTOR MESSAGE [PAYLOAD]`. */
export function usageOf(signature: Pick<AnySignature, 'name' | 'parameters'>): string {
  return [
    signature.name,
    ...shownParametersOf(signature).map(([name, parameter]) => partOf(name, parameter)),
  ].join(' ')
}

function partOf(name: string, parameter: AnyParameter): string {
  if (parameter.place === 'option')
    return `[${optionOf(name, parameter)}]${parameter.isRepeated === true ? '…' : ''}`
  const shown = `${name.toUpperCase()}${parameter.isRepeated === true ? '…' : ''}`
  return parameter.isRequired ? shown : `[${shown}]`
}

/** `--timeout TIME`, `--once`, `--[no-]cache`. */
export function optionOf(name: string, parameter: AnyParameter): string {
  const flag = `--${isNegatable(parameter) ? '[no-]' : ''}${optionName(name)}`
  return parameter.kind === 'flag' ? flag : `${flag} ${parameter.placeholder ?? valueName(parameter)}`
}

/** The words that name the options on a command line. */
export function optionWords(signature: Pick<AnySignature, 'parameters'>): string[] {
  return shownParametersOf(signature)
    .filter(([, { place }]) => place === 'option')
    .flatMap(([name, parameter]) =>
      (isNegatable(parameter) ? ['--', '--no-'] : ['--']).map((prefix) => prefix + optionName(name)),
    )
}

/** Whether `--no-NAME` turns it off. */
export function isNegatable({ kind, fallback }: AnyParameter): boolean {
  return kind === 'flag' && fallback === true
}

/** Characters of choices that a usage shows. */
const choicesMax = 30

/** `a|b|c`, or undefined if that is too long. */
export function choicesText({ choices }: AnyParameter): string | undefined {
  const all = choices?.join('|')
  return all === undefined || all.length > choicesMax ? undefined : all
}

/** What a parameter is for; with the choices that its usage does not show. */
export function summaryOf(parameter: AnyParameter): string {
  const { summary, choices } = parameter
  return choices === undefined || choicesText(parameter) !== undefined
    ? summary
    : `${summary}: ${choices.join(', ')}`
}

/** `for-good` for the parameter `forGood`. */
export function optionName(name: string): string {
  return name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
}

function valueName(parameter: AnyParameter): string {
  switch (parameter.kind) {
    case 'duration':
      return 'TIME'
    case 'content':
      return 'FILE'
    case 'number':
    case 'count':
      return 'N'
    case 'choice':
      return choicesText(parameter) ?? 'WORD'
    case 'path':
      return 'ACTOR'
    default:
      return parameter.kind.toUpperCase()
  }
}

const units = [
  ['h', 3_600_000],
  ['m', 60_000],
  ['s', 1_000],
] as const

/** Formats milliseconds as a command argument: `200ms`, `5s`, `2m`, `1h`. */
export function durationText(ms: number): string {
  const unit = ms === 0 ? undefined : units.find(([, size]) => ms % size === 0)
  return unit === undefined ? `${Math.round(ms * 1_000) / 1_000}ms` : `${ms / unit[1]}${unit[0]}`
}

const unitMs: ReadonlyMap<string, number> = new Map([...units, ['ms', 1], ['d', 86_400_000]])

/** Reads a duration with a unit as milliseconds. */
export function parseDuration(text: string): number | undefined {
  const [, digits, unit = ''] = /^(\d+(?:\.\d+)?)([a-z]+)$/.exec(text) ?? []
  const size = unitMs.get(unit)
  return size === undefined ? undefined : Number(digits) * size
}
