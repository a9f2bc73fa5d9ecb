// A view that is sent as changed leaves gives its client the same value as one that is sent as patches.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { applyPatch } from '../../../../node/client/patch.ts'
import { ViewRound } from '../../../../node/features/live-views/view-round.ts'
import { toExactJson } from '../../../../transports/codec/exact-json.ts'
import { changingViews } from './changing-views.ts'

const viewer = { id: 'ada', kind: 'user', roles: [] } as never

/** Shows each value to one client. Returns the frames, and the JSON that the client has after each. */
function follow(values: unknown[], isCompact: boolean | 'leaves') {
  let [shown, json]: any[] = []
  return values.map((value, version) => {
    const round = new ViewRound({ version, valueFor: () => value }, { isFlat: true })
    const before = shown
    shown = round.show(viewer, before)
    const frame = round.frame(before, shown, isCompact)
    const [old, oldText] = [json, JSON.stringify(json)]
    if (frame?.startsWith('[')) json = applyPatch(json, ['leaves', JSON.parse(`[${frame}]`)[0]])
    else if (frame !== undefined) json = applyPatch(json, JSON.parse(`{${frame}}`).patch)
    expect(JSON.stringify(old)).toBe(oldText)
    return { frame, text: JSON.stringify(json), json }
  })
}

test.each([false, true, 'leaves'] as const)(
  'a client has each value exactly, with the form %s',
  (isCompact) => {
    let leafFrames = 0
    fc.assert(
      fc.property(changingViews, (values) => {
        const steps = follow(values, isCompact)
        const texts = values.map((value) => JSON.stringify(toExactJson(value)))
        expect(steps.map(({ text }) => text)).toEqual(texts)
        expect(steps.map(({ frame }) => frame === undefined)).toEqual(
          texts.map((text, at) => text === texts[at - 1]),
        )
        leafFrames += steps.filter(({ frame }) => frame?.startsWith('[')).length
      }),
      { numRuns: 500 },
    )
    expect(leafFrames > 200).toBe(isCompact === 'leaves')
    expect(leafFrames > 0).toBe(isCompact === 'leaves')
  },
)

test('only the changed values are sent, and the rest keeps its identity', () => {
  const view = (x: number) => ({ walls: [{ x: 1 }], players: { ada: { x, y: x }, bob: { x: 7, y: x } } })
  const [first, second] = follow([view(1), view(2)], 'leaves')
  expect(second.frame).toBe('[1,[2,2],1,[2]],1')
  expect(second.json.walls).toBe(first.json.walls)
})

test('a long list that shifts, and a long text that grows, are sent as edits', () => {
  const window = (from: number) => Array.from({ length: 1_000 }, (_, at) => from + at)
  expect(follow([window(0), window(1)], 'leaves')[1].frame.length).toBeLessThan(100)
  expect(follow(['x'.repeat(500), 'x'.repeat(501)], 'leaves')[1].frame.length).toBeLessThan(100)
})

test('a value that cannot be sent is refused with its whole place, also in a known shape', () => {
  for (const first of [new Map([['a', 1]]), 1])
    expect(() => follow([{ deep: first }, { deep: new Map([['a', () => 1]]) }], 'leaves')).toThrow(/deep/)
})
