// Finds conversions of a state that have dropped or altered a value.
import { changesText } from '../fields.ts'
import { conversionText, tookEffect } from '../recording.ts'
import type { Change } from '../fields.ts'
import type { Recording } from '../recording.ts'
import type { Finder, Suspicion, TimeText } from './suspicion.ts'

export const conversionFinders: readonly Finder[] = [lossyConversions]

const emptyValues: ReadonlySet<unknown> = new Set([undefined, '0', "''", 'false', 'null'])

function* lossyConversions({ handled }: Recording, time: TimeText): Generator<Suspicion> {
  for (const one of handled) {
    if (one.versions === undefined || !tookEffect(one)) continue
    const dropped = droppedBy(one.changes)
    // A field that has been renamed takes its value along, so its line is that of the new field without an old value.
    const unexplained = one.changes.filter(
      ({ after }) => after !== undefined && !one.changes.some(({ before }) => before === after),
    )
    const shown = dropped.length === 0 ? one.changes : [...new Set([...dropped, ...unexplained])]
    const lines = new Set(shown.flatMap(({ place }) => place ?? []))
    const [first] = dropped
    yield {
      place: lines.size === 1 && first !== undefined ? [...lines][0] : one.place,
      text: `${conversionText(one)} at ${time(one.atMs)} ${first === undefined ? 'kept every value' : `did not keep ${first.before} of ${first.field}`}: ${changesText(shown, 4)}`,
      advice: 'Check that the conversion keeps what each field of the earlier state means.',
      actors: [one.to],
      evidence: [one],
      wrongChange: first && one,
      // A new unit or format changes values on purpose.
      weight: first === undefined ? 0 : 2.5,
    }
  }
}

/** The old values that no changed field has afterwards. */
function droppedBy(changes: readonly Change[]): Change[] {
  const kept = changes.map(({ after }) => after)
  return changes.filter(({ before }) => {
    if (emptyValues.has(before)) return false
    const index = kept.indexOf(before)
    if (index >= 0) kept.splice(index, 1)
    return index < 0
  })
}
