// Precision and recall of PII detection, by exact span, on model-labelled sentences and on Chinook's contact data.
import { existsSync, readFileSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { detectPii, piiTypes } from 'troupe/pipelines'
import type { Report } from '../standalone.ts'

const label = /\{(\w+):([^}]+)\}/g
const chinook = '../shared/data/chinook/chinook.sqlite'

export async function piiAccuracy(report: Report): Promise<void> {
  const lines = readFileSync(new URL('pii-sentences.txt', import.meta.url), 'utf8').split('\n')
  score(report, 'sentences', lines.slice(1))
  if (!existsSync(chinook)) return
  using database = new DatabaseSync(chinook, { readOnly: true })
  const select =
    database.prepare(`SELECT concat_ws(', ', '{name:' || FirstName || ' ' || LastName || '}', Company, Address, City,
    PostalCode, '{phone:' || Phone || '}', '{email:' || Email || '}') AS line FROM Customer`)
  score(
    report,
    'chinook',
    select.all().map(({ line }) => String(line)),
  )
}

function score(report: Report, peer: string, lines: readonly string[]): void {
  const expected = lines.flatMap((line, index) =>
    [...line.matchAll(label)].map(([, type, text]) => `${type} ${index} ${text}`),
  )
  const found = lines.flatMap((line, index) =>
    detectPii(line.replaceAll(label, '$2')).map(({ type, text }) => `${type} ${index} ${text}`),
  )
  for (const type of piiTypes) {
    const correct = found.filter((match) => match.startsWith(type) && expected.includes(match)).length
    for (const [metric, matches] of Object.entries({ precision: found, recall: expected })) {
      const count = matches.filter((match) => match.startsWith(type)).length
      if (count > 0)
        report({ peer, metric: `${type} ${metric} of ${count}`, value: (100 * correct) / count, unit: '%' })
    }
  }
}
