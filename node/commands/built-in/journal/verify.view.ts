// Console output for `journal verify`.
import { countText, sizeText } from '../../framework/format/units.ts'
import { findingText } from '../../framework/format/finding-text.ts'
import { pairLines } from '../../framework/format/pairs.ts'
import type { Verified } from '../../../journal/maintenance/verify-journal.ts'
import type { View } from '../../framework/format/view.ts'

/** Findings that are shown; `--json` has all that were kept. */
const findingsShownMax = 20

export const journalVerifyView: View<Verified> = {
  isNo: ({ isWhole }) => !isWhole,
  print(verified, style) {
    const { isWhole, actors, records, bytes, segments, findings, findingsCount, damaged } = verified
    const { ok, failed, more } = style.characters
    const left = findingsCount - Math.min(findings.length, findingsShownMax)
    return [
      isWhole
        ? style.paint('good', `${ok} the journal is intact`)
        : style.paint('bad', `${failed} ${damaged} ${damaged === 1 ? 'place is' : 'places are'} damaged`),
      ...pairLines(
        [
          ['actors', String(actors)],
          ['records', String(records)],
          [
            'bytes',
            bytes === undefined ? '' : `${sizeText(bytes)} in ${countText(segments ?? 0, 'segment')}`,
          ],
        ],
        style,
      ),
      ...findings.slice(0, findingsShownMax).map((finding) => `  ${findingText(finding, style)}`),
      ...(left > 0 ? [style.paint('faint', `  ${more} ${left} more; --json has them`)] : []),
    ].join('\n')
  },
}
