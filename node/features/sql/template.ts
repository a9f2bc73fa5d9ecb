// The `sql` tag: joins nested templates, and numbers the bound values.
import { isDeepStrictEqual } from 'node:util'
import { Fault } from '../../../runtime/faults/fault.ts'
import type { Sql } from '../../../runtime/contracts/sql.ts'

type Run = (text: string, values: readonly unknown[]) => Promise<unknown[]>

export function sqlTag(run: Run): Sql {
  return (strings, ...values) => {
    if (!Array.isArray((strings as Partial<TemplateStringsArray> | undefined)?.raw))
      throw new Fault('query-invalid', 'Cannot run SQL: sql was called as a function', {
        hint: 'Write sql`select … ${value}`, so that values are bound.',
      })
    return new Template(strings, values, run) as never
  }
}

class Template {
  readonly #strings: TemplateStringsArray
  readonly #values: readonly unknown[]
  readonly #run: Run
  #rows: Promise<unknown[]> | undefined = undefined

  constructor(strings: TemplateStringsArray, values: readonly unknown[], run: Run) {
    this.#strings = strings
    this.#values = values
    this.#run = run
  }

  // oxlint-disable-next-line unicorn/no-thenable
  then<A, B>(resolved?: (rows: unknown[]) => A, rejected?: (error: unknown) => B): Promise<A | B> {
    const bound: unknown[] = []
    return (this.#rows ??= this.#run(this.#text(bound), bound)).then(resolved, rejected)
  }

  /** The raw text keeps the backslashes of a regular expression. */
  #text(bound: unknown[]): string {
    return this.#strings.raw.reduce((text, part, at) => {
      const value = this.#values[at - 1]
      return `${text}${value instanceof Template ? value.#text(bound) : `$${numberOf(value, bound)} `}${part}`
    })
  }
}

/** Equal values share a number, so that DuckDB recognizes one expression in both `select` and `group by`. */
function numberOf(value: unknown, bound: unknown[]): number {
  const at = bound.findIndex((one) => isDeepStrictEqual(one, value))
  return at === -1 ? bound.push(value) : at + 1
}
