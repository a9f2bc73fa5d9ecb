// Checks untrusted JSON and names the field that is wrong.
import { Fault } from 'troupe'

/** The longest ID, title, type, tag or property name in the graph, in characters. */
const graphNameLengthMax = 1_024

export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

export class Validator {
  readonly fault: (problem: string) => Fault

  constructor(fault: (problem: string) => Fault) {
    this.fault = fault
  }

  object(value: unknown, what: string, keys?: readonly string[]): Record<string, unknown> {
    if (!isRecord(value)) throw this.fault(`${what} must be an object`)
    const unknown = keys && Object.keys(value).find((key) => !keys.includes(key))
    if (unknown !== undefined)
      throw this.fault(`${what} has the unknown field "${unknown}"; expected ${keys?.join(', ')}`)
    return value
  }

  list(value: unknown, what: string, max: number): unknown[] {
    if (Array.isArray(value) && value.length <= max) return value
    throw this.fault(`${what} must be a list of at most ${max} items`)
  }

  text(value: unknown, what: string, max: number = graphNameLengthMax): string {
    if (typeof value === 'string' && value.length <= max && value.isWellFormed()) return value
    throw this.fault(`${what} must be Unicode text of at most ${max} characters`)
  }

  name(value: unknown, what: string): string {
    const name = this.text(value, what)
    if (name.trim() === '' || /\p{Cc}/u.test(name))
      throw this.fault(`${what} is empty or has control characters`)
    return name
  }

  names(value: unknown, what: string): string[] {
    return this.list(value ?? [], what, 1_000).map((item) => this.name(item, `an item of ${what}`))
  }

  count(value: unknown, what: string, max: number = Number.MAX_SAFE_INTEGER): number {
    if (typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= max) return value
    throw this.fault(`${what} must be a whole number from 0 to ${max}`)
  }
}

export function commandCancelled(work: 'query' | 'import'): Fault {
  return new Fault('command-cancelled', `The ${work} was cancelled`, {
    hint: 'Run it again. An import continues after the rows that it has stored.',
  })
}

export function nodeUnknown(id: string, version?: number): Fault {
  return new Fault(
    'graph-node-unknown',
    `There is no node "${id}"${version === undefined ? '' : ` at version ${version}`}`,
    {
      hint: 'Find its ID with "graph search", or its versions with "graph history".',
    },
  )
}
