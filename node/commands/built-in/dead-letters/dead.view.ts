// Console output for `dead`.
import { omittedLines, tableLines } from '../../framework/format/columns.ts'
import { withNode } from '../../framework/format/actor-columns.ts'
import { table } from '../../framework/format/view.ts'
import { dayTime } from '../../framework/format/units.ts'
import { valueLine } from '../../framework/format/value.ts'
import type { DeadLetterList, dead as command } from './dead.ts'
import type { DeadLetterView } from '../../framework/format/dead-letter-view.ts'
import type { Column } from '../../framework/format/columns.ts'
import type { Style } from '../../framework/format/style.ts'
import type { ViewOf } from '../../framework/define.ts'

/** Also used by `why`. */
export const letterColumns: readonly Column<DeadLetterView>[] = [
  { title: 'ID', field: 'id', align: 'right' },
  { title: 'AT', field: 'at', text: ({ at }) => dayTime(at) },
  { title: 'REASON', field: 'reason', tint: 'bad' },
  { title: 'PATH', field: 'path', tint: 'strong' },
  { title: 'MESSAGE', field: 'message' },
  {
    title: 'PAYLOAD',
    field: 'payload',
    text: ({ payload }, style) => (payload === null ? '' : valueLine(payload, style, 30)),
  },
  { title: 'FROM', field: 'from' },
  { title: 'FAULT', field: 'fault' },
]

export const dead: ViewOf<typeof command> = {
  table: table(({ letters }) => letters, letterColumns),
  print(data, style) {
    const { letters, replayed, kept, failed = 0 } = data
    const rest = failed === 0 ? '' : `; ${failed} failed and stay stored. Give an id to see its fault`
    if (replayed.length + failed > 0) return `${replayed.length} replayed${rest}`
    return [
      summaryOf(data, style),
      ...omittedLines(kept - letters.length, 'older; see them with --limit', style),
      ...tableLines(letters, withNode(letterColumns, letters), style),
    ].join('\n')
  },
}

function summaryOf({ total, reasons, stored = 0 }: DeadLetterList, style: Style): string {
  const counts = Object.entries(reasons).map(([reason, count]) => `${count} ${reason}`)
  const storedText = `${stored} stored until replayed or discarded`
  if (total === 0 && stored > 0) return storedText
  if (total === 0) return style.paint('good', `${style.characters.ok} no dead letters`)
  return `${total} dead letter${total === 1 ? '' : 's'} since the start: ${counts.join(', ')}${stored === 0 ? '' : `; ${storedText}`}`
}
