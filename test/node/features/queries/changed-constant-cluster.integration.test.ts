// A rolling release that changes a constant of `index`, on three nodes with disks, in simulated time.
import { defineApp, defineEntity } from 'troupe'
import { expect, test } from 'vitest'
import { seedsFor, simulatedStore } from '../../../properties/releases/stores.ts'

function releaseOf(limit: number) {
  const stock = defineEntity('stock', {
    state: () => ({ count: 0 }),
    index: ({ count }) => ({ isLow: count < limit }),
    on: { set: ({ state }, count: number) => void (state.count = count) },
  })
  return { stock, app: defineApp({ name: 'shop', entities: [stock] }) }
}

test.each(seedsFor(['mirrors']))('every node ends with the new rows, seed $seed', async ({ kind, seed }) => {
  await using store = simulatedStore(kind, seed)
  const [before, after] = [releaseOf(5), releaseOf(20)]
  const stockOf = (node) => node.definitions.get('stock')
  const model = new Map<string, number>()
  await store.deploy(before.app)
  for (const [round, name] of [...store.names, undefined].entries()) {
    const [node] = store.nodes()
    // Owners send their rows to the replicas that read them.
    for (const reader of store.nodes())
      await store.through(reader.query(stockOf(reader), { timeoutMs: 60_000 }))
    await store.advance(3_000)
    for (const reader of store.nodes())
      await store.through(reader.query(stockOf(reader), { timeoutMs: 60_000 }))
    // No row shows the difference before the first node is upgraded.
    for (let key = 0; key < 30; key++) model.set(`k${round}-${key}`, round === 0 ? 50 : 1 + ((key * 7) % 30))
    const writes = [...model].slice(-30)
    await store.through(
      Promise.all(
        writes.map(([key, count]) => node!.entity(stockOf(node), key).ask('set', count, { retry: true })),
      ),
    )
    await store.advance(3_000)
    if (name !== undefined) await store.deploy(after.app, [name])
  }
  await store.advance(10_000)
  const expected = [...model].flatMap(([key, count]) => (count < 20 ? key : [])).toSorted()
  for (const node of store.nodes()) {
    const { rows } = await store.through(node.query(after.stock, { where: { isLow: true }, limit: 1_000 }))
    expect(rows.map(({ key }) => key).toSorted()).toEqual(expected)
  }
})
