// Console output for `journal compact`.
import { countText, sizeText } from '../../framework/format/units.ts'
import type { CompactReport } from '../../../journal/maintenance/maintenance.ts'
import type { View } from '../../framework/format/view.ts'

export const journalCompactView: View<CompactReport> = {
  counts: 'bytes',
  print({ bytesBefore, bytesAfter, segmentsBefore, segmentsAfter, recordsDropped }, style) {
    const { ok, arrow } = style.characters
    return [
      `${style.paint('good', `${ok} ${sizeText(bytesBefore)} ${arrow} ${sizeText(bytesAfter)}`)}, `,
      `${segmentsBefore} ${arrow} ${countText(segmentsAfter, 'segment')}, ${countText(recordsDropped, 'record')} dropped`,
    ].join('')
  },
}
