// An object that occurs twice is converted once, and a revert returns a state exactly as it was.
import { defineApp, defineEntity, startNode, startService } from 'troupe'
import { expect, test } from 'vitest'
import { folderWith } from '../../actors/graph/support.ts'

const basket = (more = {}) =>
  defineEntity('basket', {
    state: () => ({ lines: [] }),
    events: { added: (state, { lines }) => void state.lines.push(...lines) },
    on: {
      add(self) {
        const line = Object.assign(Object.create(null), { price: 8 })
        return void self.persist('added', { lines: [line, line] })
      },
      read: ({ state: { lines } }) => [
        lines.map(({ price }) => price),
        lines[0] === lines[1],
        'toString' in lines[0],
      ],
    },
    ...more,
  })

function toCents(event) {
  for (const line of event.payload.lines) line.price *= 100
  return event
}

function renamingPrice(event) {
  for (const line of event.payload.lines) {
    if (line.isConverted) throw new Error('converted twice')
    Object.assign(line, { price: line.price * 100, isConverted: true })
  }
  return event
}

test.for([
  ['edits in place', toCents, [[800, 800], false, false]],
  ['refuses a converted object', renamingPrice, [[800, 800], false, false]],
  ['changes nothing', (event) => event, [[8, 8], true, false]],
] as const)('an upcast that %s', async ([, upcast, expected]) => {
  const options = { journal: folderWith(), threads: 0, log: false } as const
  {
    await using node = await startNode(options)
    await node.entity(basket(), 'ada').ask('add')
  }
  await using node = await startNode(options)
  const definition = basket({ eventVersions: { added: 2 }, upcast })
  expect(await node.entity(definition, 'ada').ask('read')).toEqual(expected)
  for await (const { payload } of node.events({ definition })) {
    expect(payload.lines.map(({ price }) => price)).toEqual(expected[0])
    expect(payload.lines[0]).not.toBe(payload.lines[1])
    break
  }
})

test('a revert keeps shared objects, missing prototypes and deleted fields', async () => {
  const cart = defineEntity('cart', {
    state: () => ({ lines: [], current: null, counts: Object.create(null), credit: 100 }),
    on: {
      add({ state }) {
        state.lines.push((state.current = { count: 1 }))
        delete state.credit
      },
      more: ({ state }) => (
        state.current.count++,
        [state.lines[0].count, 'toString' in state.counts, 'credit' in state]
      ),
    },
  })
  const apps = [defineApp({ name: 'shop', entities: [cart] })]
  const options = {
    apps,
    data: folderWith(),
    threads: 0,
    log: false,
    historyKeepMs: 86_400_000,
    http: { listen: '127.0.0.1:0' },
  } as const
  const expected = [2, false, false]
  {
    await using service = await startService(options)
    const entity = service.node.entity(cart, 'ada')
    await entity.ask('add')
    expect(await entity.ask('more')).toEqual(expected)
    await service.node.apps.call('revert', { actor: 'cart/ada', at: '1' })
    expect(await entity.ask('more')).toEqual(expected)
    await service.node.apps.call('revert', { actor: 'cart/ada', at: '1' })
  }
  await using service = await startService(options)
  expect(await service.node.entity(cart, 'ada').ask('more')).toEqual(expected)
})
