// Infers relationships between tables, describes them for a model, and suggests connector settings.
import { redactPii } from 'troupe/pipelines'
import { chosenTables, rankTables } from './table-search.ts'
import type { SourceTable } from 'troupe/pipelines'

/** Characters of the schema in an agent's prompt. Agents read the other tables with tools. */
const schemaPromptLengthMax = 24_000
const commentLengthMax = 300

export const quoteName = (name: string): string => `"${name.replaceAll('"', '""')}"`
const normalize = (name: string) => name.toLowerCase().replaceAll(/[_\s-]/g, '')

/** Links a column such as `customer_id` to the key of `customers`, if their types match. */
export function inferRelationships(tables: readonly SourceTable[]): SourceTable[] {
  const parents = new Map<string, { table: string; name: string; type: string }>()
  for (const { name, columns, primaryKey } of tables) {
    const plain = normalize(name)
    const references = [
      plain,
      plain.replace(/s$/, ''),
      plain.replace(/es$/, ''),
      plain.replace(/ies$/, 'y'),
    ].map((stem) => `${stem}id`)
    const key = columns.find((column) =>
      primaryKey.length === 1
        ? column.name === primaryKey[0]
        : ['id', ...references].includes(normalize(column.name)),
    )
    if (key) for (const reference of references) parents.set(reference, { ...key, table: name })
  }
  return Array.from(tables, (table) => {
    const inferred = table.columns.flatMap(({ name, type }) => {
      const parent = parents.get(normalize(name))
      const isDeclared = table.foreignKeys.some(({ columns }) => columns.includes(name))
      if (parent?.type !== type || parent.table === table.name || isDeclared) return []
      return { columns: [name], table: parent.table, references: [parent.name], isInferred: true }
    })
    return { ...table, foreignKeys: [...table.foreignKeys, ...inferred] }
  })
}

function describeTable({ name, columns, foreignKeys, comment }: SourceTable, hasComments = false): string {
  const noteOf = (text: string | undefined): string =>
    hasComments && text ? ` COMMENT ${JSON.stringify(redactPii(text).slice(0, commentLengthMax))}` : ''
  const fields = columns.map((column) => `${quoteName(column.name)} ${column.type}${noteOf(column.comment)}`)
  const links = foreignKeys.map(
    (key) => `${key.columns.join('+')} -> ${key.table}.${key.references.join('+')}`,
  )
  return `${quoteName(name)}(${[...fields, ...links].join(', ')})${noteOf(comment)}`
}

export function isSchemaWhole(
  tables: readonly SourceTable[],
  lengthMax: number,
  hasComments = false,
): boolean {
  return (
    tables.length === 1 ||
    tables.map((table) => describeTable(table, hasComments)).join('\n').length <= lengthMax
  )
}

/** If the schema is too long, the chosen files and the most relevant tables are described, and the next tables are named. */
export function schemaText(
  tables: readonly SourceTable[],
  request = '',
  lengthMax: number = schemaPromptLengthMax,
  hasComments = false,
): string {
  if (isSchemaWhole(tables, lengthMax, hasComments))
    return tables.map((table) => describeTable(table, hasComments)).join('\n')
  const lines: string[] = []
  const files = chosenTables(tables, request)
  const chosen = tables.filter((table) => files.has(table)).map((table) => describeTable(table, hasComments))
  const names: string[] = []
  let length = chosen.join('\n').length
  for (const table of rankTables(tables, request).filter((each) => !files.has(each))) {
    const line = describeTable(table, hasComments)
    const fits = lines.length === 0 || length + line.length <= lengthMax * 0.75
    const text = fits ? line : quoteName(table.name)
    if (fits) lines.push(text)
    else if (length + text.length <= lengthMax) names.push(text)
    length += text.length + 2
  }
  lines.unshift(...chosen)
  const others = tables.length - lines.length
  if (others === 0) return lines.join('\n')
  return `${lines.join('\n')}\nThe ${others} other tables include: ${names.join(', ')}`
}

/** Derived from keys and column types. They are not applied, because an aggregate needs all rows. */
export function suggestSettings(tables: readonly SourceTable[]): string[] {
  return tables.flatMap(({ name, columns, primaryKey }) => {
    const changed = columns.find(
      (column) => /updated|modified/i.test(column.name) && /^(TIMESTAMP|DATE)/.test(column.type),
    )
    const cursor =
      changed ?? columns.find((column) => primaryKey.join() === column.name && column.type.includes('INT'))
    if (cursor === undefined) return []
    const write = primaryKey.length > 0 ? `mode: upsert, key: [${primaryKey.join(', ')}]` : 'mode: append'
    return `To copy only ${changed ? 'changed' : 'new'} rows of ${name}, read with { cursor: ${cursor.name} } and write with { ${write} }.`
  })
}
