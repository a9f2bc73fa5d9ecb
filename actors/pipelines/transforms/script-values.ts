// Keeps or reports the values that change on their way through a script: long numbers, JSON's null and -0.
import { Fault } from 'troupe'
import { quoteName, scan } from '../data/columns.ts'
import { exactNumber, isRecord } from '../data/json.ts'
import type { Row, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'

/** `JSON.stringify` would drop the sign of -0. */
export function withSignedZeros(value: unknown): unknown {
  if (Object.is(value, -0)) return exactNumber('-0.0')
  if (Array.isArray(value)) return value.map(withSignedZeros)
  if (!isRecord(value)) return value
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, withSignedZeros(item)]))
}

/** Watches the numbers that JavaScript gets as strings, for which `+` joins instead of adding. */
export class LongNumbers {
  #example: string | undefined
  readonly #numeric = new Set<string>()
  readonly #joined = new Map<string, string>()

  /** @param given the long numbers of the row from which `outputs` were made */
  add(given: readonly string[], outputs: readonly Row[]): void {
    this.#example ??= given[0]
    for (const output of outputs) {
      for (const [name, value] of Object.entries(output)) {
        if (typeof value === 'number') this.#numeric.add(name)
        else if (typeof value === 'string' && given.length > 0 && isJoined(value, given))
          this.#joined.set(name, value)
      }
    }
  }

  /** Throws `script-failed` if the script added in some rows of a column and joined in others. */
  report(workspace: Workspace): void {
    if (this.#example === undefined) return
    const cause = `JavaScript gets numbers that it would round, such as ${this.#example}, as strings`
    for (const [name, value] of this.#joined) {
      if (!this.#numeric.has(name)) continue
      throw new Fault(
        'script-failed',
        `${quoteName(name)} has the joined digits "${value}" among its numbers: ${cause}`,
        {
          hint: 'Compute with BigInt, as in BigInt(row.n) + 1n, or in SQL or Python.',
        },
      )
    }
    workspace.warn(
      `${cause}, which + joins and other operators round; compute with BigInt(value), or make them VARCHAR before the script to confirm`,
    )
  }
}

function isJoined(value: string, given: readonly string[]): boolean {
  return (
    /^[-\d.]+$/.test(value) &&
    !given.includes(value) &&
    given.some((digits) => value.startsWith(digits) || value.endsWith(digits))
  )
}

/**
 * A script sees JSON's null as it sees a missing value. Whether its result is still a JSON column is known only after
 * the last row, so until then a flag column marks the rows that had it.
 */
export class JsonNulls {
  readonly #flags = new Map<string, string>()

  mark(output: Row, name: string): void {
    const flag = this.#flags.get(name) ?? crypto.randomUUID()
    this.#flags.set(name, flag)
    output[flag] = true
  }

  async restore(workspace: Workspace, table: Table): Promise<Table> {
    const flags = new Set(this.#flags.values())
    const columns = table.columns.filter(({ name }) => !flags.has(name))
    if (columns.length === table.columns.length) return table
    const list = columns.map(({ name, type }) => {
      const flag = this.#flags.get(name)
      return type === 'JSON' && table.columns.some((column) => column.name === flag)
        ? `if(${quoteName(flag ?? '')}, 'null'::JSON, ${quoteName(name)}) AS ${quoteName(name)}`
        : quoteName(name)
    })
    return { ...(await workspace.table(`SELECT ${list.join(', ')} FROM ${scan(table)}`)), columns }
  }
}
