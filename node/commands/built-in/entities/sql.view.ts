// Console output for `sql`.
import { fieldText } from '../../framework/format/field-text.ts'
import { plainJson } from '../../framework/format/plain-json.ts'
import { tableLines } from '../../framework/format/columns.ts'
import type { sql as command } from './sql.ts'
import type { Column } from '../../framework/format/columns.ts'
import type { ViewOf } from '../../framework/define.ts'

type Row = Record<string, unknown>

export const sql: ViewOf<typeof command> = {
  print({ columns, rows }, style) {
    if (rows.length === 0) return style.paint('faint', 'No rows.')
    const shown = columns.map((name): Column<Row> => ({
      title: style.safe(name.toUpperCase(), 40),
      field: name,
      ...(rows.some((row) => typeof row[name] === 'number') && { align: 'right' }),
      text: (row) => style.safe(fieldText(plainJson(row[name])), 1_000),
    }))
    return tableLines(rows, shown, style).join('\n')
  },
}
