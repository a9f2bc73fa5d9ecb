// Console output for `ls`.
import { actorColumns, withPlace } from '../../../framework/format/actor-columns.ts'
import { omittedLines, tableLines } from '../../../framework/format/columns.ts'
import { table } from '../../../framework/format/view.ts'
import type { ls as command } from './ls.ts'
import type { ViewOf } from '../../../framework/define.ts'

export const ls: ViewOf<typeof command> = {
  table: table(({ actors }) => actors, actorColumns),
  print({ actors, total }, style) {
    if (actors.length === 0) return style.paint('faint', 'No actors. Start one with "spawn DEFINITION PATH".')
    const left = total - actors.length
    const more = omittedLines(left, 'more; see them with --limit, or narrow it with a path', style)
    return [...tableLines(actors, withPlace(actorColumns, actors), style), ...more].join('\n')
  },
}
