// Console output for `journal export`.
import { countText, sizeText } from '../../framework/format/units.ts'
import type { Exported } from '../../../journal/import-export/journal-export.ts'
import type { View } from '../../framework/format/view.ts'

export const journalExportView: View<Exported> = {
  print: ({ records, bytes, file: path }, style) =>
    `${style.paint('good', `${style.characters.ok} ${countText(records, 'record')}`)}, ${sizeText(bytes)} in ${style.safe(path, 300)}`,
}
