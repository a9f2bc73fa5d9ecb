// Handlers, views and reads use small and large states, which are stored whole or as events.
import { hash } from 'node:crypto'
import { isDeepStrictEqual, types } from 'node:util'
import { deserialize, serialize } from 'node:v8'
import { defineEntity, defineRead } from 'troupe'
import { describeValue, generateValue } from '../values.ts'
import { firstValueOf, outcomeOf, patient, serve } from './support.ts'
import type { Run } from './support.ts'

const uses = {
  walks: (state) => state,
  slices: ({ list, map }) => [list.slice(-3), list.length, map.get('k1'), map.size],
  changes: (state) => (state.list.reverse(), state.map.delete('k0'), (state.set = 1), state),
  clones: (state) => structuredClone(state),
  'natively compares': ({ set, map }) => [isDeepStrictEqual(set, new Set([0])), types.isMap(map)],
  'natively serializes': (state) => deserialize(serialize(state)),
}

export async function states({ random, rounds, observe }: Run) {
  let current
  const use = (state) => {
    const text = describeValue(current.use(state))
    return `${text.slice(0, 100)} ${hash('sha1', text)}`
  }
  const shared = { state: () => ({ list: [], map: new Map(), set: new Set() }), view: use }
  const entities = [
    defineEntity('whole', {
      ...shared,
      on: { add: ({ state }, items) => add(state, items), use: ({ state }) => use(structuredClone(state)) },
    }),
    defineEntity('events', {
      ...shared,
      events: { added: add },
      on: {
        add: (self, items) => self.persist('added', items),
        use: ({ state }) => use(structuredClone(state)),
      },
    }),
  ]
  const read = defineRead({
    name: 'use',
    role: 'user',
    run: async (_, { get }) => use(await get(current.definition, current.key)),
  })
  const rule = { role: 'user', watch: true, messages: ['use'] }
  await using service = await serve({ entities, commands: [read], access: { whole: rule, events: rule } })
  for (let round = 0; round < rounds; round++)
    for (const definition of entities)
      for (const [size, length] of Object.entries({ small: 3, large: 300 })) {
        const key = `k${round}`
        const items = Array.from({ length }, () => ({
          text: 'word '.repeat(25),
          value: generateValue(random, 4),
        }))
        await service.node.entity(definition, key).ask('add', items, patient)
        const entity = service.ada.entity(definition.name, key)
        for (const [name, each] of Object.entries(uses)) {
          current = { use: each, definition, key }
          const what = `${name} a ${size} state (${definition.name})`
          observe(`a view ${what}`, await firstValueOf(entity.watch()))
          observe(`a read ${what}`, await outcomeOf(service.ada.call('use', {})))
          observe(`a handler ${what}`, await outcomeOf(entity.ask('use', undefined, patient)))
        }
      }
}

function add({ list, map, set }, items) {
  for (const item of items) {
    map.set(`k${list.length}`, structuredClone(item.value))
    set.add(list.push(item))
  }
}
