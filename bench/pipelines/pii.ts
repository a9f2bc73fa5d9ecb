// Precision and recall of PII detection on public sets. With TROUPE_PII_MODEL, the English set is also read with that model.
import { detectPii, loadNameModel, piiTypes } from 'troupe/pipelines'
import { factRuEvalSet, presidioSet } from './pii-sets.ts'
import type { DetectOptions } from 'troupe/pipelines'
import type { Report } from '../standalone.ts'
import type { Label, Sample } from './pii-sets.ts'

export async function piiAccuracy(report: Report): Promise<void> {
  const [english, russian] = [presidioSet(), factRuEvalSet()]
  if (english === undefined || russian === undefined) {
    console.error('Skipped: the public sets are missing; see CONTRIBUTING.md')
    return
  }
  score(report, 'presidio set', english, {})
  score(report, 'factRuEval', russian, { types: ['name'] })
  const model = process.env['TROUPE_PII_MODEL']
  if (model === undefined) return
  const modelNames = await (await loadNameModel(model)).find(english.map(({ text }) => text))
  for (const [isHeldOut, part] of Map.groupBy(english, (sample) => sample.isHeldOut))
    score(report, `presidio set, ${isHeldOut ? 'held out' : 'tuning'}, model`, part, { modelNames })
}

const overlap = (a: Label, b: Label): boolean => a.start < b.end && b.start < a.end

/** A match is correct if it overlaps a label of its type. A label is found only if matches of its type cover all its letters and digits. */
function score(report: Report, peer: string, samples: readonly Sample[], options: DetectOptions): void {
  const results = samples.flatMap(({ text, labels }) => {
    const matches = detectPii(text, options)
    const isCovered = (type: string, at: number): boolean =>
      matches.some((match) => match.type === type && match.start <= at && at < match.end)
    return [
      ...matches.map((match) => ({
        metric: `${match.type} precision`,
        isHit: labels.some((each) => each.type === match.type && overlap(each, match)),
      })),
      ...labels.map(({ type, start, end }) => ({
        metric: `${type} recall`,
        isHit: text
          .slice(start, end)
          .matchAll(/[\p{L}\d]/gu)
          .every(({ index }) => isCovered(type, start + index)),
      })),
    ]
  })
  for (const metric of piiTypes.flatMap((type) => [`${type} precision`, `${type} recall`])) {
    const all = results.filter((result) => result.metric === metric)
    const value = (100 * all.filter(({ isHit }) => isHit).length) / all.length
    if (all.length > 0) report({ peer, metric: `${metric} of ${all.length}`, value, unit: '%' })
  }
}
