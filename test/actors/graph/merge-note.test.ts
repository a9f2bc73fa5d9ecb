// Properties, stamps and structured content in concurrent edits of a note.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { parse, stringify } from 'yaml'
import { mergeNote } from '../../../actors/graph/merge/merge-file.ts'
import { fault, folderWith, open, trio } from './support.ts'

const stamps = { names: new Set(['updated']), isOursSavedLater: true }
const matter = (yaml: string) => `---\n${yaml}---\n`

test('front matter merges like a map of independent values', () => {
  const value = fc.constantFrom('red', 'green', 'blue')
  const side = fc.dictionary(fc.constantFrom('a', 'b', 'c d', 'e: f'), value, {
    minKeys: 1,
    noNullPrototype: true,
  })
  const text = (values: object) => matter(stringify(values))
  const property = fc.property(side, side, side, (base, ours, theirs) => {
    const preferring = (first: typeof base, second: typeof base) =>
      Object.fromEntries(
        Object.keys({ ...first, ...second }).map((key) => [
          key,
          (first[key] === base[key] ? second : first)[key],
        ]),
      )
    const merged = mergeNote([text(base), text(ours), text(theirs)], stamps).map(
      (each) => parse(each!.slice(4, -4)) ?? {},
    )
    expect([merged[0], merged.at(-1)]).toEqual([preferring(ours, theirs), preferring(theirs, ours)])
  })
  fc.assert(property, { seed: Number(process.env['TEST_SEED'] ?? 1), numRuns: 200 })
})

test.each([
  ['2026-01-01 10:00', '2026-01-01 23:00', '2026-01-02 10:00', 2],
  ['2026-01-01', '2026-01-02T12:00+05:00', '"2026-01-02T09:00Z"', 2],
  ['1', '1000', '999', 1],
  ['May 1st', 'June 2nd', 'May 3rd', 1],
])('a stamp that changes from %s to %s and %s gets the later value whole', (base, ours, theirs, later) => {
  const note = (stamp: string) => matter(`updated: ${stamp}\n# comment\n`)
  const sides = [note(base), note(ours), note(theirs)] as const
  expect(mergeNote(sides, stamps)).toEqual([sides[later]])
})

test.each([
  ['```json\n[\n', ['', '1\n', '2\n'], ']\n```\n'],
  ['```mermaid\n', ['a --> b\n', 'a --> c\n', 'a --> d\n'], '```\n'],
  ['```compressed-json\n', ['A\n\nB\n', 'X\n\nB\n', 'A\n\nY\n'], '```\n'],
  [matter('kanban-plugin: board\n'), ['- [ ] a\n', '- [ ] b\n', '- [ ] c\n'], ''],
])('keeps two whole versions of %j', (start, parts, end) => {
  const [base, ours, theirs] = parts.map((part) => start + part + end)
  expect(mergeNote([base!, ours!, theirs!], stamps)).toEqual([ours, theirs])
})

test('devices agree on stamps, and either version of a drawing can be chosen', async () => {
  const {
    devices: [a, b],
    settle,
  } = await trio()
  const drawing = (size: number) => `\`\`\`json\n{"size": ${size}}\n\`\`\`\n`
  await a.import(folderWith({ 'd.md': drawing(0) }))
  a.put('plain', '')
  settle()
  for (const [index, device] of [a, b].entries()) {
    const properties = { modified: `2026-01-0${index + 1}` }
    device.put('d', drawing(index + 1), { properties })
    device.put('plain', '', { properties })
  }
  settle()
  expect(a.graph.conflicts()).toMatchObject([{ id: 'd', conflicts: [{ field: 'content' }] }])
  a.graph.resolve('d', { keep: 2 })
  expect([a, b].map(({ graph }) => graph.get('d').text).toSorted()).toEqual([drawing(1), drawing(2)])
  for (const { graph } of [a, b])
    for (const id of ['d', 'plain']) expect(graph.get(id).properties).toEqual({ modified: '2026-01-02' })
})

test('the list of stamps can be declared', async () => {
  await expect(open('a', { stamps: 'seen' as never })).rejects.toEqual(fault('argument-invalid'))
  const { graph, put } = await open('a', { stamps: ['seen'] })
  const base = put('n', '', { properties: { seen: 1, updated: 1 } })
  for (const time of [2, 3]) put('n', '', { base, properties: { seen: time, updated: time } })
  expect(graph.get('n').properties['seen']).toBe(3)
  expect(graph.conflicts()).toMatchObject([{ conflicts: [{ field: 'property:updated' }] }])
})

test('a stale save puts no markers into a block', async () => {
  const { graph, put } = await open()
  const [first, ...versions] = [0, 1, 2].map((size) => `~~~json\n{"size": ${size}}\n~~~\n`)
  const base = put('n', first)
  for (const text of versions) put('n', text, { base })
  expect(graph.get('n').text).toBe(versions[0])
  expect(graph.conflicts()).toMatchObject([{ conflicts: [{ field: 'content', versions }] }])
})

test('reformatting a property does not contest its new value', () => {
  const [base, changed] = [matter('tags: [x]\nt: "hi"\n'), matter('tags: [x, z]\nt: "ho"\n')]
  const reformatted = matter('tags:\n  - x\nt: hi\n')
  expect(mergeNote([base, reformatted, changed], stamps)).toEqual([changed])
  expect(mergeNote([base, changed, reformatted], stamps)).toEqual([changed])
  expect(mergeNote([matter('v: 1.1\n'), matter('v: 1.10\n'), matter('v: 2\n')], stamps)).toHaveLength(2)
})

test.each(['- ', '- [ ] '])('two texts for the empty item "%s" become two items', (item) => {
  const day = (...texts: string[]) =>
    `## Tasks\n${texts.map((text) => `${item}${text}\n`).join('')}\n## Notes\n`
  expect(mergeNote([day(''), day('buy milk'), day('fix bike')], stamps)).toEqual([
    day('buy milk', 'fix bike'),
  ])
  expect(mergeNote([day(''), day('take 10 mg daily'), day('take 20 mg daily')], stamps)[0]).toContain(
    '<<<<<<<',
  )
})
