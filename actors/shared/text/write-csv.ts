// Writes CSV in which a spreadsheet runs no text as a formula. Such a text gets a leading apostrophe.
import { stringify } from 'csv-stringify/sync'
import type { Options } from 'csv-stringify/sync'

export function writeCsv(rows: readonly (readonly unknown[])[], options?: Options): string {
  return stringify([...rows], { ...options, escape_formulas: true })
}

/** With a byte order mark, so that Excel reads it as UTF-8. */
export const forSpreadsheets: Options = {
  bom: true,
  quoted: true,
  quoted_empty: true,
  record_delimiter: 'windows',
}
