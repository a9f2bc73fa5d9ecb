// Console output for `journal import`.
import { countText } from '../../framework/format/units.ts'
import type { Imported } from '../../../journal/import-export/journal-import.ts'
import type { View } from '../../framework/format/view.ts'

export const journalImportView: View<Imported> = {
  counts: 'bytes',
  print({ records, present, loose, actors, renumbered }, style) {
    return [
      `${style.paint('good', `${style.characters.ok} ${countText(records, 'record')}`)} of ${countText(actors, 'actor')}`,
      ...(present === 0 ? [] : [`${present} already present`]),
      ...(renumbered === 0 ? [] : [`${countText(renumbered, 'actor')} renumbered`]),
      ...(loose === 0 ? [] : [`${countText(loose, 'record')} skipped (earlier records missing)`]),
    ].join(', ')
  },
}
