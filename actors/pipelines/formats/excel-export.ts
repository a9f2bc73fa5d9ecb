// Writes a table as a file that Excel opens without an import dialog.
import { createReadStream, createWriteStream } from 'node:fs'
import { pipeline } from 'node:stream/promises'
import { familyOf, quoteName, quoteText, scan, toText } from '../data/columns.ts'
import { formulaStart } from './csv.ts'
import { formats } from './formats.ts'
import type { Column, Table } from '../data/columns.ts'
import type { Workspace } from '../data/workspace.ts'

/** Returns a file of the workspace. Where the decimal separator is a comma, Excel expects semicolons between fields. */
export async function exportForExcel(
  workspace: Workspace,
  table: Table,
  format: 'csv' | 'xlsx',
  decimal: '.' | ',',
): Promise<string> {
  if (format === 'xlsx') return (await formats.xlsx()).write(workspace, table, {})
  function cellOf(column: Column): string {
    const text = toText(column)
    const value =
      familyOf(column.type) === 'number'
        ? `replace(${text}, '.', ${quoteText(decimal)})`
        : `if(regexp_matches(${text}, ${quoteText(formulaStart.source)}), '''' || ${text}, ${text})`
    return `${value} AS ${quoteName(formulaStart.test(column.name) ? `'${column.name}` : column.name)}`
  }
  const [plain, marked] = [workspace.file('csv'), workspace.file('csv')]
  await workspace.query(`COPY (SELECT ${table.columns.map(cellOf).join(', ')} FROM ${scan(table)})
    TO ${quoteText(plain)} (FORMAT csv, HEADER true, DELIMITER '${decimal === ',' ? ';' : ','}')`)
  // Without a byte order mark, Excel reads the file in the system's code page.
  const output = createWriteStream(marked)
  output.write('\uFEFF')
  await pipeline(createReadStream(plain), output, { signal: workspace.signal })
  return marked
}
