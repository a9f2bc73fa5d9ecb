// A read and a query follow each write, while other entities of the type are being written.
import { defineEntity, defineRead } from 'troupe'
import { patient, serve } from './support.ts'
import type { Run } from './support.ts'

const keys = ['a', 'b', 'c']
const counter = defineEntity('counter', {
  state: () => ({ n: 0 }),
  index: ({ n }) => ({ n, isOdd: n % 2 === 1 }),
  on: { add: ({ state }) => ++state.n, drop: (self) => self.forget() },
})
const commands = keys.map((key) =>
  defineRead({ name: `count ${key}`, role: 'user', run: async (_, { get }) => (await get(counter, key))?.n }),
)

export async function cachedReads({ observe }: Run) {
  await using service = await serve({ entities: [counter], commands })
  const { node } = service
  async function history(key: string) {
    const seen = []
    for (let write = 1; write <= 12; write++) {
      await node.entity(counter, key).ask(write % 5 === 0 ? 'drop' : 'add', undefined, patient)
      const read = await node.apps.call(`count ${key}`)
      const { rows } = await node.query(counter, { where: { isOdd: true } })
      seen.push([read, rows.find((row) => row.key === key)?.fields.n])
    }
    return seen
  }
  observe('the results after each write', await Promise.all(keys.map(history)))
}
