// Whatever an app without type checks passes, its actor never stores a record that cannot be read.
import { expect, test } from 'vitest'
import { defineActor, defineEntity } from 'troupe'
import { startTestNode } from 'troupe/testing'

const values = ['500', 7, 1.5, -1, Number.NaN, 7n, true, null, undefined, new Date(500), ['7'], {}]
const durable = true
const calls = {
  delay: (self, value) => self.after(value, '7', 0, { durable }),
  period: (self, value) => self.every(value, '7', 0, { durable }),
  'name of a timer': (self, value) => self.after(5, value, 0, { durable, key: 'one' }),
  'key of a timer': (self, value) => self.after(5, '7', 0, { durable, key: value }),
  'name of a reliable message': (self, value) => self.ref.tell(value, 0, { reliable: true }),
  'name of an event': (self, value) => self.persist(value),
  'name of a message': (self, value) => self.ref.tell(value),
  caller: (self, value) => self.ref.tell('7', 0, { metadata: { caller: value } }),
}

test.each(Object.keys(calls))('any %s is refused, or stored readably', async (call) => {
  for (const define of [defineEntity, defineActor]) {
    await using node = await startTestNode()
    const type = define('careless', {
      state: () => ({}),
      events: { 7: () => {} },
      on: {
        7: (self) => self.persist('7'),
        async go(self, index) {
          await self.persist('7')
          await calls[call](self, values[index])
        },
      },
    })
    const { journal, codec } = node.runtime.host.durability
    for (const index of values.keys()) {
      const ref = node.entity(type, `k${index}`)
      await ref.ask('7')
      await Promise.allSettled([ref.ask('go', index)])
      await node.advance(10)
      const records = await journal.read(ref.path, 0, 100)
      expect(records).not.toEqual([])
      for (const { body } of records) expect(() => codec.decode(body)).not.toThrow()
    }
  }
})

test.each([true, false])('a delay that is text is refused, with durable: %s', async (isDurable) => {
  await using node = await startTestNode()
  const form = defineEntity('form', {
    state: () => ({}),
    on: { plan: (self, delay) => self.after(delay, 'due', 0, { durable: isDurable }), due() {} },
  })
  await expect(node.entity(form, 'a').ask('plan', '500')).rejects.toMatchObject({ code: 'timer-invalid' })
})
