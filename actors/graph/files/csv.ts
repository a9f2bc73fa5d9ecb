// Writes nodes as CSV, so that a spreadsheet does not run them as formulas.
import { forSpreadsheets, writeCsv } from '../../shared/text/write-csv.ts'
import type { ExportedNode } from './record.ts'

export const jsonColumns = ['tags', 'properties', 'attachments', 'edges'] as const
export const exportColumns = ['id', 'type', 'title', 'text', ...jsonColumns] as const
export const formula: RegExp = /^'*[=+\-@\t\r＝＋－＠]/

export const csvHeader: string = `\ufeff${exportColumns.join()}\r\n`

export function writeCsvRow(node: ExportedNode): string {
  const cells = exportColumns.map((column) => {
    const value = node[column]
    const text = typeof value === 'string' ? value : JSON.stringify(value)
    // The import removes one apostrophe before a formula, so a text that has one already gets another.
    return text.startsWith("'") && formula.test(text) ? `'${text}` : text
  })
  return writeCsv([cells], { ...forSpreadsheets, bom: false })
}
