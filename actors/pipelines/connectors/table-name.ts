// Splits a name such as `sales.orders` into its schema and table.
import { Fault } from 'troupe'
import { quoteName } from '../data/columns.ts'

export interface TableName {
  readonly schema?: string
  readonly table: string
}

const qualified = /^(?:"([^"]+)"|([^".]+))\.(?:"([^"]+)"|([^".]+))$/

/** An existing table with the dot in its own name keeps being used. Throws `option-invalid` if both exist. */
export async function resolveTable(
  text: string,
  exists: (name: TableName) => Promise<boolean>,
): Promise<TableName> {
  const match = qualified.exec(text)
  if (match === null) return { table: text }
  const name = { schema: match[1] ?? match[2] ?? '', table: match[3] ?? match[4] ?? '' }
  if (!(await exists({ table: text }))) return name
  if (!(await exists(name))) return { table: text }
  throw new Fault(
    'option-invalid',
    `"${text}" is both a table of its own and ${name.table} in ${name.schema}`,
    {
      hint: `Write "${name.schema}"."${name.table}" with the quotes, or rename the other table.`,
    },
  )
}

const nameOrText = /'(?:[^']|'')*'|("[^"]+"|[\p{L}\d_]+)(?:\.("[^"]+"|[\p{L}\d_]+))?/gu

/** The copy of a table of another schema has the dot in its name, so `billing.invoices` becomes `"billing.invoices"`. */
export function quoteQualified(sql: string, tables: readonly { readonly name: string }[]): string {
  return sql.replaceAll(nameOrText, (token, _schema, table?: string) => {
    const wanted = token.replaceAll('"', '').toLowerCase()
    const found = table === undefined ? undefined : tables.find(({ name }) => name.toLowerCase() === wanted)
    return found === undefined ? token : quoteName(found.name)
  })
}
