// Compares generated records that are loaded in increments with the same records loaded at once.
import fc from 'fast-check'
import { expect } from 'vitest'
import { project } from './fixtures.ts'

const times = [
  ['2025-01-01', '2024-02-29'],
  ['2025-01-01T10:00:00', '2025-06-30T00:00:00'],
  ['2025-01-01T01:00:00.120+02:00', '2025-06-30T00:00:00.000+02:00'],
]
const [numbers, words, texts] = [
  [900, 1000, 0.25, 0.00001],
  ['N/A', ''],
  ['007', '12', 'soon'],
]
const kinds: unknown[][] = [numbers, [true, false], texts, [[1], [['a']]], words, ...times]
/** A field for each change from one kind of value to another. */
const changes = [...kinds.flatMap((first) => kinds.map((second) => [first, second])), [numbers, [1e-7]]]

/** An odd seed makes each record an increment, and an even seed makes two increments. */
export async function expectSameInIncrements(targets: object[], seed: number) {
  const field = ([first, second]: unknown[][]) =>
    fc.tuple(
      fc.constantFrom(null, undefined, ...first!),
      fc.constantFrom(...first!),
      fc.constantFrom(...second!),
      fc.constantFrom(null, undefined, ...first!),
    )
  const [fields] = fc.sample(fc.tuple(...changes.map(field)), { seed, numRuns: 1 })
  const records = [0, 1, 2, 3].map((id) => ({
    id,
    ...Object.fromEntries(fields!.map((values, index) => [`f${index}`, values[id]])),
  }))
  async function load(table: string, parts: object[][]) {
    const local = project()
    const sinks = targets.map((target, index) => [
      `sink${index}`,
      { inputs: ['a'], write: { ...target, table, mode: 'append' } },
    ])
    for (const part of parts) {
      local.put('in.json', JSON.stringify(part))
      const run = await local.run({
        tasks: { a: { read: { path: 'in.json' } }, ...Object.fromEntries(sinks) },
      })
      expect(run.tasks.flatMap(({ fault }) => fault ?? [])).toEqual([])
    }
    return Array.fromAsync(targets, async (target) =>
      (await local.read({ ...target, table })).rows.toSorted((a, b) => a.id - b.id),
    )
  }
  const whole = await load('whole', [records])
  const parts = seed % 2 === 1 ? records.map((record) => [record]) : [records.slice(0, 2), records.slice(2)]
  expect(await load('parts', parts)).toEqual(whole)
  // Numbers, booleans, texts and lists that keep their kind are stored as they were given.
  for (const index of [0, 1, 2, 3].map((kind) => kind * (kinds.length + 1)))
    expect(whole[0]!.map((row) => row[`f${index}`])).toEqual(fields![index]!.map((value) => value ?? null))
}
