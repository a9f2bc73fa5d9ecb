import fc from 'fast-check'
import { expect, test } from 'vitest'
import { applyPatch, sharingDecoder } from '../../../../node/client/patch.ts'
import { compactDiff, diff } from '../../../../node/features/live-views/json-diff.ts'

/** Few keys and leaves, so that two values have much in common. */
const { json } = fc.letrec((tie) => ({
  json: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(0, 1, null, true, '', 'a'),
    fc.string({ unit: fc.constantFrom('a', '😀', '😁'), maxLength: 3 }).map((text) => text.repeat(40)),
    fc.array(tie('json'), { maxLength: 6 }),
    fc
      .array(fc.tuple(fc.constantFrom('a', 'b', '1', '0', '__proto__', 'constructor'), tie('json')), {
        maxLength: 4,
      })
      .map((entries) => Object.fromEntries(entries)),
  ),
}))

test('a patch turns one value into the other, with the order of its keys, and leaves the first alone', () => {
  fc.assert(
    fc.property(json, json, (before, after) => {
      const [oldText, text] = [JSON.stringify(before), JSON.stringify(after)]
      const patch = diff(before, after)
      expect(patch === undefined).toBe(oldText === text)
      if (patch !== undefined)
        expect(JSON.stringify(applyPatch(before, JSON.parse(JSON.stringify(patch))))).toBe(text)
      expect(JSON.stringify(before)).toBe(oldText)
    }),
    { numRuns: 3_000 },
  )
})

test('so does a compact patch, whether or not the value keeps its shape', () => {
  const tick = fc.record({ players: fc.tuple(json, fc.record({ x: json })), rest: json })
  fc.assert(
    fc.property(tick, tick, (...pair) => {
      const texts = pair.map((value) => JSON.stringify(value))
      const [before, after] = texts.map((text) => JSON.parse(text))
      const patch = compactDiff(before, after)
      const patched = patch === undefined ? before : applyPatch(before, JSON.parse(JSON.stringify(patch)))
      expect([JSON.stringify(before), JSON.stringify(patched)]).toEqual(texts)
    }),
    { numRuns: 1_000 },
  )
})

const item = (id: number) => ({ id, title: `item ${id}`, note: 'x'.repeat(300), isDone: false })
const items = Array.from({ length: 2_000 }, (_, id) => item(id))

test.each([
  ['append', [...items, item(-1)], 450],
  ['remove', items.toSpliced(700, 1), 100],
  ['edit', items.with(700, { ...item(700), isDone: true }), 150],
  ['grow a text', items.with(700, { ...item(700), note: `${'x'.repeat(300)} more` }), 150],
  ['slide a window', [...items.slice(1), item(-1)], 450],
  ['move and edit', [{ ...item(700), isDone: true }, ...items.toSpliced(700, 1)], 150],
])('the size of a patch follows the change: %s', (_, after, charactersMax) => {
  const patch = diff({ items }, structuredClone({ items: after }))!
  expect(applyPatch({ items }, patch)).toEqual({ items: after })
  expect(JSON.stringify(patch).length).toBeLessThan(charactersMax)
})

test('unchanged parts keep their identity', () => {
  const decode = sharingDecoder(() => new Date(0)) as (json: unknown) => unknown[]
  const before = [{ at: { $date: 0 } }, { n: 1 }]
  const after = applyPatch(before, diff(before, [{ at: { $date: 0 } }, { n: 2 }])!)
  expect(decode(after)).toEqual([{ at: new Date(0) }, { n: 2 }])
  expect(decode(after)[0]).toBe(decode(before)[0])
})
