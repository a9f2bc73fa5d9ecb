// Writes nodes as CSV, so that a spreadsheet does not run them as formulas.
import type { ExportedNode } from './record.ts'

export const jsonColumns = ['tags', 'properties', 'attachments', 'edges'] as const
export const exportColumns = ['id', 'type', 'title', 'text', ...jsonColumns] as const
export const formula: RegExp = /^'*[=+\-@\t\r]/

export const csvHeader: string = `\ufeff${exportColumns.join()}\r\n`

export function writeCsvRow(node: ExportedNode): string {
  const cells = exportColumns.map((column) => {
    const value = node[column]
    const text = typeof value === 'string' ? value : JSON.stringify(value)
    return `"${formula.test(text) ? "'" : ''}${text.replaceAll('"', '""')}"`
  })
  return `${cells.join()}\r\n`
}
