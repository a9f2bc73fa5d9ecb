// Console output for `query`.
import { fieldText } from '../../framework/format/field-text.ts'
import { tableLines } from '../../framework/format/columns.ts'
import { withUnindexed } from './unindexed.view.ts'
import type { query as command } from './query.ts'
import type { Column } from '../../framework/format/columns.ts'
import type { QueryRow } from '../../../../runtime/contracts/query.ts'
import type { ViewOf } from '../../framework/define.ts'

type Row = QueryRow<Record<string, unknown>>

export const query: ViewOf<typeof command> = {
  print({ rows, next, total, waiting, building, ...missing }, style) {
    const names = new Set(rows.flatMap(({ fields }) => Object.keys(fields)))
    const columns = Array.from(names, (name): Column<Row> => ({
      title: style.safe(name.toUpperCase(), 40),
      field: 'fields',
      text: ({ fields }) => style.safe(fieldText(fields[name]), 120),
    }))
    const lines = tableLines(rows, [{ title: 'KEY', field: 'key', tint: 'strong' }, ...columns], style)
    if (total !== undefined) lines.push(`Matches: ${total}`)
    else if (rows.length === 0) lines.push(style.paint('faint', 'No entity matches.'))
    if (next !== null)
      lines.push(style.paint('faint', `${style.characters.more} continue with --after ${next}`))
    if (waiting !== undefined)
      lines.push(style.paint('warning', `The index is incomplete. Entities waiting: ${waiting}`))
    if (building !== undefined) lines.push(style.paint('faint', building))
    return withUnindexed(lines.join('\n'), missing, style)
  },
}
