// Console output for `journal ls`.
import { tableLines } from '../../framework/format/columns.ts'
import { table } from '../../framework/format/view.ts'
import type { JournalActor, JournalActorList } from './ls.ts'
import type { Column } from '../../framework/format/columns.ts'
import type { View } from '../../framework/format/view.ts'

const columns: readonly Column<JournalActor>[] = [
  { title: 'PATH', field: 'path', tint: 'strong' },
  { title: 'FIRST', field: 'firstSeq', align: 'right' },
  { title: 'LAST', field: 'seq', align: 'right' },
  { title: 'EPOCH', field: 'epoch', align: 'right' },
  { title: 'AT', field: 'at' },
  { title: 'SNAPSHOT', field: 'snapshotSeq', align: 'right' },
  { title: 'WAKE', field: 'wake' },
  { title: 'ENDED', field: 'isEnded', text: ({ isEnded }) => (isEnded ? 'yes' : '') },
]

export const journalLsView: View<JournalActorList> = {
  table: table(({ actors }) => actors, columns),
  print({ actors, after }, style) {
    const more =
      after === null
        ? []
        : [
            style.paint(
              'faint',
              `${style.characters.more} there may be more; continue with --after ${style.safe(after, 600)}`,
            ),
          ]
    if (actors.length === 0 && after === null) return style.paint('faint', 'No matching actor has records.')
    return [...tableLines(actors, columns, style), ...more].join('\n')
  },
}
