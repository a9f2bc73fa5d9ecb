// A rebuild of several batches, beside writes on both sides of its position.
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineApp, defineEntity, startNode } from 'troupe'
import { expect, test } from 'vitest'

const meterOf = (factor: number) =>
  defineEntity('meter', {
    state: () => ({ value: 0 }),
    index: ({ value }) => ({ shown: value * factor }),
    indexVersion: factor,
    on: { set: ({ state }, value: number) => (state.value = value) },
  })

test('every row ends as the new code computes it', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-rebuild-'))
  const model = new Map<string, number>()
  for (const [factor, step] of [
    [1, 1],
    [3, 7],
  ] as const) {
    await using node = await startNode({ journal: folder.path, log: false })
    const meter = meterOf(factor)
    const all = () => node.query(meter, { limit: 1_000, timeoutMs: 60_000 })
    const work: Promise<unknown>[] = [all()]
    for (let key = 0; key < 700; key += step) {
      model.set(`k${key}`, key + factor)
      work.push(node.entity(meter, `k${key}`).ask('set', key + factor))
    }
    await Promise.all(work)
    expect(new Map((await all()).rows.map(({ key, fields }) => [key, fields.shown / factor]))).toEqual(model)
  }
})

test.for([
  ['an optional field', (state) => ({ value: state.value, ...(state.isRare && { isRare: true }) })],
  ['the whole state', (state) => state],
])('a release that adds %s finds the one stored entity that has it', async ([, added]) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-rebuild-'))
  for (const index of [({ value }) => ({ value }), added, added]) {
    await using node = await startNode({ journal: folder.path, log: false })
    const meter = defineEntity('meter', {
      state: () => ({ value: 0 }),
      index,
      indexVersion: 1,
      on: { set: ({ state }, fields) => void Object.assign(state, fields) },
    })
    const count = async (where) => (await node.query(meter, { where, count: true, timeoutMs: 60_000 })).total
    if (index === added) expect(await count({ isRare: true })).toBe(1)
    else
      for (let key = 0; key < 100; key++)
        await node.entity(meter, `k${key}`).ask('set', { value: 1, ...(key === 57 && { isRare: true }) })
    expect(await count({ value: 1 })).toBe(100)
  }
})

test('a lone node that is rolled back has caught up when it has started', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-rebuild-'))
  for (const [release, factor] of [1, 3, 1].entries()) {
    const meter = meterOf(factor)
    const apps = [defineApp({ name: 'meters', entities: [meter] })]
    await using node = await startNode({ journal: folder.path, log: false, apps })
    expect(
      release < 2 ||
        (await node.queries.backlogs()).every(({ waiting, isListing }) => waiting === 0 && !isListing),
    ).toBe(true)
    await Promise.all(
      Array.from({ length: 1_000 }, (_, key) => node.entity(meter, `k${key}`).ask('set', release + 1)),
    )
    await node.query(meter, { limit: 0, timeoutMs: 60_000 })
  }
})
