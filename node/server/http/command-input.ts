// Merges the path, the query and the body of a request into a command's input.
import { isDeepStrictEqual } from 'node:util'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { fromText, isJsonValue } from '../../commands/framework/validate-input.ts'
import { literal } from '../../console/parser/literal.ts'
import { checkDepth } from './json.ts'
import type { AnyParameter } from '../../commands/framework/parameters.ts'
import type { BoundCommand } from '../../commands/runner.ts'
import type { JsonObject } from './json.ts'

type Source = 'path' | 'query' | 'body'

/** @throws {Fault} `argument-invalid` if a parameter has different values · `payload-invalid` `request-invalid` */
export async function commandInput(
  command: BoundCommand,
  request: Readonly<Record<Source, unknown>>,
): Promise<JsonObject> {
  const input = new Map<string, { readonly source: Source; readonly value: unknown }>()
  for (const source of ['path', 'query', 'body'] as const) {
    for (const [name, given] of Object.entries(request[source] as JsonObject)) {
      const parameter = command.parameters[name]
      for (const value of source === 'body' ? [given] : await urlValues(parameter, given)) {
        checkDepth(value, 1)
        const first = input.get(name)
        if (first === undefined) input.set(name, { source, value })
        else if (!agrees(parameter, first.value, value)) throw conflict(command, name, [first.source, source])
      }
    }
  }
  return Object.fromEntries(Array.from(input, ([name, { value }]) => [name, value]))
}

/** The occurrences of a repeated parameter form one value. Those of any other must agree. */
async function urlValues(parameter: AnyParameter | undefined, given: unknown): Promise<unknown[]> {
  const read = async (text: unknown): Promise<unknown> =>
    isJsonValue(parameter) && typeof text === 'string' && /^\s*[{["']/.test(text)
      ? await literal(text)
      : fromText(parameter, text)
  const values = await Promise.all([given].flat().map(read))
  return parameter?.isRepeated === true && Array.isArray(given) ? [values] : values
}

function agrees(parameter: AnyParameter | undefined, fromUrl: unknown, other: unknown): boolean {
  // Null counts as absent, and a URL cannot tell the ID 7 from "7".
  if (!isJsonValue(parameter) && (other === null || (typeof other === 'number' && fromUrl === String(other))))
    return true
  return parameter?.isRepeated === true
    ? isDeepStrictEqual([fromUrl].flat(), [other].flat())
    : isDeepStrictEqual(fromUrl, other)
}

function conflict(command: BoundCommand, name: string, sources: readonly Source[]): Fault {
  const where = [...new Set(sources)].join(' and the ')
  return new Fault(
    'argument-invalid',
    `Cannot run "${command.name}": "${escapeText(name, 60)}" has different values in the ${where}`,
    { hint: 'Pass the parameter only once.', details: { parameter: name } },
  )
}
