// Parses JSON5 payload literals.
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { roundingIn } from '../../platform/json/exact-numbers.ts'
import { tryParseJson } from '../../platform/json/parse-json.ts'

/** Characters of a refused literal that are shown. */
const shownMax = 40

/** Reads a JSON5 literal. @throws {Fault} `payload-invalid` */
export async function literal(text: string): Promise<unknown> {
  const value = await parse(text)
  const problem = roundingIn(text)
  if (problem === undefined) return value
  throw new Fault('payload-invalid', `Cannot read "${escapeText(text, shownMax)}" as a payload: ${problem}`, {
    hint: 'Put the number in quotes.',
  })
}

async function parse(text: string): Promise<unknown> {
  const strict = tryParseJson(text)
  if (strict !== undefined) return strict
  // Load the JSON5 parser lazily: most payloads are plain JSON.
  const { default: json5 } = await import('json5')
  try {
    return json5.parse<unknown>(text)
  } catch (error) {
    throw literalInvalid(text, error)
  }
}

function literalInvalid(text: string, error: unknown): Fault {
  const told =
    error instanceof Error
      ? error.message.replace(/^JSON5: /, '').replace(/ at 1:(\d+)$/, ' at character $1')
      : 'it is not JSON5'
  const isWords = /^[\p{L}][\p{L}\p{N} _.,!?-]*$/u.test(text) && text.length <= shownMax
  return new Fault(
    'payload-invalid',
    `Cannot read "${escapeText(text, shownMax)}" as a payload: ${escapeText(told, 200)}`,
    {
      hint: isWords
        ? `Quote strings: '${text}'.`
        : `Write a JSON5 literal, such as 3, 'text', [1, 2] or {amount: 5}.`,
    },
  )
}
