// Finds conversions of a state that have dropped or altered a value.
import { changesText } from '../fields.ts'
import { conversionText, tookEffect } from '../recording.ts'
import type { Change } from '../fields.ts'
import type { Recording } from '../recording.ts'
import type { Finder, Suspicion, TimeText } from './suspicion.ts'

export const conversionFinders: readonly Finder[] = [lossyConversions]

const unitRatios = [60, 100, 1_000]
const emptyValues: ReadonlySet<unknown> = new Set([undefined, '0', "''", 'false', 'null'])

function* lossyConversions({ handled }: Recording, time: TimeText): Generator<Suspicion> {
  for (const one of handled) {
    if (one.versions === undefined || !tookEffect(one)) continue
    const dropped = droppedBy(one.changes)
    const unexplained = one.changes.filter(
      ({ after }) => after !== undefined && !one.changes.some(({ before }) => isSameValue(before, after)),
    )
    const shown = dropped.length === 0 ? one.changes : [...new Set([...dropped, ...unexplained])]
    const lines = new Set(shown.flatMap(({ place }) => place ?? []))
    const [first] = dropped
    yield {
      place: lines.size === 1 ? [...lines][0] : one.place,
      text: `${conversionText(one)} at ${time(one.atMs)} ${first === undefined ? 'has changed its state' : `did not keep ${first.before} of ${first.field}`}: ${changesText(shown, 4, lines.size > 1)}`,
      advice: 'Check that the conversion keeps what each field of the earlier state means.',
      actors: [one.to],
      evidence: [one],
      wrongChange: first && one,
      // A new format changes values on purpose.
      weight: first === undefined ? -0.5 : 2.5,
    }
  }
}

/** Allows for another unit or type. If the unit is wrong, the conversion is still listed when the failure concerns it. */
function isSameValue(before: string | undefined, after: string | undefined): boolean {
  if (before === undefined || after === undefined) return false
  const [old = '', next = ''] = [before, after].map((text) => text.replace(/^'(.*)'$/, '$1'))
  const ratio = Number(next) / Number(old)
  return (
    old === next ||
    unitRatios.some((unit) => [ratio / unit, ratio * unit].some((one) => Math.abs(one - 1) < 1e-9))
  )
}

/** The old values that no changed field has afterwards. */
function droppedBy(changes: readonly Change[]): Change[] {
  const kept = changes.map(({ after }) => after)
  const keptWords = new Set(
    kept.filter((after) => !changes.some(({ before }) => before === after)).flatMap(wordsOf),
  )
  return changes.filter(({ before }) => {
    if (emptyValues.has(before)) return false
    const index = kept.findIndex((after) => isSameValue(before, after))
    if (index >= 0) kept.splice(index, 1)
    const words = wordsOf(before)
    return index < 0 && (words.length === 0 || !words.every((word) => keptWords.has(word)))
  })
}

/** A text may be split into several fields, or joined from them. */
function wordsOf(value: string | undefined): string[] {
  return /^'(.+)'$/.exec(value ?? '')?.[1]?.split(' ') ?? []
}
