// Checks untrusted JSON and names the field that is wrong.
import { Fault } from 'troupe'
import * as v from 'valibot'
import { list, parse, pathText, unicode } from '../shared/schemas.ts'
import type { Reject, Schema } from '../shared/schemas.ts'

/** The longest ID, title, type, tag or property name in the graph, in characters. */
const graphNameLengthMax = 1_024

export function text(max: number = graphNameLengthMax): Schema<string> {
  return unicode(max)
}

export const name: Schema<string> = v.pipe(
  text(),
  v.check((given) => given.trim() !== '' && !/\p{Cc}/u.test(given), 'is empty or has control characters'),
)
export const names: Schema<string[]> = v.nullish(list(name, 1_000), [])

export class Validator {
  readonly fault: (problem: string) => Fault

  constructor(fault: (problem: string) => Fault) {
    this.fault = fault
  }

  /** `what` is the first part of a field's path in a message. */
  parse<T>(schema: Schema<T>, value: unknown, what: string): T {
    const reject: Reject = (path, problem) => {
      throw this.fault(`${pathText(what, path)} ${problem}`)
    }
    return parse(schema, value, reject, true)
  }

  text(value: unknown, what: string, max?: number): string {
    return this.parse(text(max), value, what)
  }

  name(value: unknown, what: string): string {
    return this.parse(name, value, what)
  }
}

export function commandCancelled(work: 'query' | 'import'): Fault {
  return new Fault('command-cancelled', `The ${work} was cancelled`, {
    hint: 'Run it again. An import continues after the rows that it has stored.',
  })
}

export function nodeUnknown(id: string, version?: number, renamedTo?: string): Fault {
  return new Fault(
    'graph-node-unknown',
    `There is no node "${id}"${version === undefined ? '' : ` at version ${version}`}`,
    {
      hint:
        renamedTo === undefined
          ? 'Find its ID with "graph search", or its versions with "graph history".'
          : `It was renamed to "${renamedTo}".`,
      details: renamedTo === undefined ? undefined : { renamedTo },
    },
  )
}
