// Generates help pages and the command reference from signatures.
import { toJson } from '../../../platform/json/to-json.ts'
import { durationText, optionOf, shownParametersOf, summaryOf, usageOf } from '../usage.ts'
import type { AnyParameter } from '../parameters.ts'
import type { AnySignature } from '../signature.ts'
import type { Style } from './style.ts'

/** Columns of a help page. */
const columnsMax = 80
/** Longer names get a line of their own. */
const nameMax = 18

/** Everything about one command. */
export function helpPage(signature: AnySignature, style: Style): string {
  const { summary, details, examples, risk, role } = signature
  const parts = [
    ...wrap(summary),
    '',
    ...examples.map((example) => `  ${style.paint('active', example)}`),
    '',
    ...wrap(usageOf(signature), columnsMax - 7).map(
      (line, at) => `${at === 0 ? style.paint('strong', 'Usage') : '     '}  ${line}`,
    ),
    ...parameterLines(signature, style),
    '',
    ...(details === undefined ? [] : [...wrap(details), '']),
    style.paint('faint', `Risk ${risk}, role ${role}. Every command also takes --json and --help.`),
  ]
  return parts.join('\n')
}

/** One line for each command. */
export function commandLines(signatures: readonly AnySignature[], style: Style): string[] {
  const width = Math.max(...signatures.map(({ name }) => (name.length > nameMax ? 0 : name.length)))
  return signatures.map(({ name, summary }) => {
    const [first = '', ...more] = wrap(summary, columnsMax - width - 4)
    const indent = ' '.repeat(width + 4)
    const shown = style.paint('active', name.padEnd(width))
    const head = name.length > width ? [`  ${shown}`, `${indent}${first}`] : [`  ${shown}  ${first}`]
    return [...head, ...more.map((line) => `${indent}${line}`)].join('\n')
  })
}

/** The lines about each parameter, options last. */
export function parameterLines(signature: AnySignature, style: Style): string[] {
  const named = shownParametersOf(signature)
  const sorted = [
    ...named.filter(([, { place }]) => place !== 'option'),
    ...named.filter(([, { place }]) => place === 'option'),
  ]
  const lines = sorted.map(
    ([name, parameter]) => [leftOf(name, parameter), describeParameter(parameter)] as const,
  )
  const width = Math.max(0, ...lines.map(([left]) => left.length))
  return lines.flatMap(([left, summary]) => {
    const texts = wrap(summary, Math.max(24, columnsMax - width - 4))
    return texts.map(
      (text, at) => `  ${at === 0 ? style.paint('active', left.padEnd(width)) : ' '.repeat(width)}  ${text}`,
    )
  })
}

function leftOf(name: string, parameter: AnyParameter): string {
  if (parameter.place !== 'option') return `${name.toUpperCase()}${parameter.isRepeated === true ? '…' : ''}`
  const short = parameter.short === undefined ? '' : `-${parameter.short}, `
  return `${short}${optionOf(name, parameter)}`
}

/** The Markdown reference for all commands. */
export function reference(signatures: readonly AnySignature[]): string {
  return signatures.map((signature) => referenceOf(signature).join('\n')).join('\n\n')
}

function referenceOf(signature: AnySignature): string[] {
  const { name, summary, details, examples, risk, role } = signature
  const parameters = shownParametersOf(signature)
  return [
    `### \`${name}\``,
    '',
    `${summary}${details === undefined ? '' : ` ${details}`}`,
    '',
    '```text',
    ...examples,
    '```',
    '',
    `Usage: \`${usageOf(signature)}\`. Risk ${risk}, role ${role}.`,
    ...(parameters.length === 0
      ? []
      : ['', ...parameters.map(([key, parameter]) => `- ${parameterText(key, parameter)}`)]),
  ]
}

function parameterText(name: string, parameter: AnyParameter): string {
  const shown = parameter.place === 'option' ? optionOf(name, parameter) : name.toUpperCase()
  return `\`${shown}\`: ${describeParameter(parameter)}`
}

/** The summary with the range and the default. */
export function describeParameter(parameter: AnyParameter): string {
  const notes = [rangeText(parameter), defaultText(parameter)].filter((note) => note !== '')
  return notes.length === 0 ? summaryOf(parameter) : `${summaryOf(parameter)} (${notes.join('; ')})`
}

function rangeText(parameter: AnyParameter): string {
  const { min = -Infinity, max = Infinity } = parameter
  const [low = '', high = ''] = [min, max].map((bound) =>
    Math.abs(bound) < Number.MAX_SAFE_INTEGER ? valueText(parameter, bound) : '',
  )
  if (low === '') return high === '' ? '' : `at most ${high}`
  return high === '' ? `at least ${low}` : `${low} to ${high}`
}

/** Empty if the summary states the default, or if the default is secret, off or empty. */
function defaultText(parameter: AnyParameter): string {
  const { summary, fallback = false, isSecret = false, isRepeated = false } = parameter
  if (isSecret || fallback === false || /[;,.(] ?default\b/i.test(summary)) return ''
  const values: unknown[] = isRepeated ? [fallback].flat() : [fallback]
  const text = values.map((value) => valueText(parameter, value)).join(', ')
  return text === '' ? '' : `default ${text}`
}

function valueText({ kind }: AnyParameter, value: unknown): string {
  if (kind === 'duration' && typeof value === 'number') return durationText(value)
  return typeof value === 'string' && (kind !== 'text' || value === '') ? value : toJson(value)
}

/** Breaks a text into lines at spaces. */
export function wrap(text: string, width: number = columnsMax): string[] {
  const lines: string[] = []
  let line = ''
  for (const word of text.split(' ')) {
    if (line !== '' && line.length + 1 + word.length > width) {
      lines.push(line)
      line = word
    } else line = line === '' ? word : `${line} ${word}`
  }
  return line === '' ? lines : [...lines, line]
}
