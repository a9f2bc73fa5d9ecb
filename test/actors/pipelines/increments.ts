// Compares generated records that are loaded in increments with the same records loaded at once.
import fc from 'fast-check'
import { expect } from 'vitest'
import { exactNumber } from '../../../actors/pipelines/data/json.ts'
import { project } from './fixtures.ts'

const numbers = [
  [900, 1000, 0, -7],
  [0.25, 0.00001, 1.118, 100],
  [1e-7, -2.5e-9, 1e21, 0.1 + 0.2, 0.000002],
  ['9007199254740993', '123456789012345678901234', '0.1234567890123456789'].map(exactNumber),
]
/** A column keeps all that is needed to restore the text of such values. */
const restorable: unknown[][] = [
  ...numbers,
  [true, false],
  ['007', '12', '1.50', 'TRUE', 'soon'],
  [[1, 2], [['a, "b": é']], { a: { b: [0.5, null] } }],
  ['2025-01-01', '2024-02-29'],
  ['2025-01-01T10:00:00', '2025-06-30T00:00:00'],
  ['2025-01-01T01:00:00.120+02:00', '2025-06-30T00:00:00.000+02:00'],
]
const kinds: unknown[][] = [
  ...restorable,
  ['N/A', '', ' - ', 'null'],
  ['2025-01-01T10:00:00+01:00', '2025-07-01 10:00:00-03:30', '2025-07-01T10:00:00.5Z'],
  [{ zip: 1, a: 2 }, { tiny: 1e-7 }],
]
const ids = [0, 1, 2, 3]

/** A reader pads a long decimal to the scale of its column. */
const unpadded = (value: unknown, given = '') =>
  typeof value === 'string' && !/"|true|false/.test(given) ? value.replace(/^(\d{16,})\.0+$/, '$1') : value

/** The values of a field are of one kind, then of a second, and at last of either. */
const field = fc
  .oneof(
    ...[kinds, kinds, kinds, numbers].map((some) =>
      fc.tuple(fc.constantFrom(...some), fc.constantFrom(...some)),
    ),
  )
  .chain(([first, second]) =>
    fc.record({
      isRestorable: fc.constant(restorable.includes(first)),
      values: fc.tuple(
        fc.constantFrom(null, undefined, ...first),
        fc.constantFrom(...first),
        fc.constantFrom(...second),
        fc.constantFrom(null, undefined, ...first, ...second),
      ),
    }),
  )

/**
 * A load may be refused only for a field whose text a column has not kept, and must then leave the table as it was. Such
 * a field is loaded with the declaration that the fault names. An odd seed makes each record an increment.
 */
export async function expectSameInIncrements(target: object, seed: number, fieldCount: number) {
  const fields = fc.sample(field, { seed, numRuns: fieldCount, unbiased: true })
  const twins = fc.sample(fc.shuffledSubarray(['name', 'Name', 'NAME', 'Name_2']), {
    seed,
    numRuns: ids.length,
  })
  const records = ids.map((id) => ({
    id,
    ...Object.fromEntries(twins[id]!.map((name) => [name, name])),
    ...Object.fromEntries(fields.map(({ values }, index) => [`f${index}`, values[id]])),
  }))
  const convert: string[] = []

  async function load(table: string, parts: { id: number }[][]) {
    const local = project()
    const mode = seed % 3 === 0 ? { mode: 'upsert', key: ['id'] } : { mode: 'append' }
    const stored = async () => (await local.read({ ...target, table })).rows.toSorted((a, b) => a.id - b.id)
    async function run() {
      const write = { ...target, table, ...mode, ...(convert.length > 0 && { convert }) }
      return (await local.run({ tasks: { a: { read: { path: 'in.json' } }, b: { inputs: ['a'], write } } }))
        .fault
    }
    let rows: any[] = []
    for (const part of parts) {
      local.put('in.json', JSON.stringify(part))
      let fault = await run()
      const refused: string[] = JSON.parse(/convert: (\[.*?\])/.exec(fault?.hint ?? '')?.[1] ?? '[]')
      if (refused.length > 0) {
        expect(await stored()).toEqual(rows)
        const hasOneKind = part[0]!.id <= 2
        expect(
          refused
            .map((name) => fields[Number(name.slice(1))]!)
            .filter(({ isRestorable }) => isRestorable && hasOneKind),
        ).toEqual([])
        convert.push(...refused)
        fault = await run()
      }
      expect(fault).toBeUndefined()
      rows = await stored()
    }
    return rows
  }

  const whole = await load(`whole${seed}`, [records])
  const parts = seed % 2 === 1 ? records.map((record) => [record]) : [records.slice(0, 2), records.slice(2)]
  const divided = await load(`parts${seed}`, parts)
  expect(Object.keys(divided[0]).toSorted()).toEqual(Object.keys(whole[0]).toSorted())
  for (const name of Object.keys(whole[0])) {
    const given = JSON.stringify(fields[Number(name.slice(1))]?.values)
    // The declaration gives up only the form of the values that were already stored.
    const valuesIn = (rows: any[]) =>
      rows.slice(convert.includes(name) ? -1 : 0).map((row) => unpadded(row[name], given))
    expect.soft(valuesIn(divided), `${name} with ${given}, seed ${seed}`).toEqual(valuesIn(whole))
  }
  // The records themselves are the oracle for a field that has become text.
  for (const [index, { values }] of fields.entries()) {
    if (!values.includes('soon')) continue
    const texts = values.map((value = null) =>
      value === null || typeof value === 'string' ? value : JSON.stringify(value),
    )
    expect(whole.map((row) => row[`f${index}`])).toEqual(texts)
  }
}
