// The bounded map, against a list of its keys.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { BoundedMap } from '../../../runtime/base/bounded-map.ts'

test('keeps the newest keys, and only `refresh` makes a known key newer', () => {
  const steps = fc.array(fc.tuple(fc.constantFrom('set', 'refresh'), fc.nat(6)))
  fc.assert(
    fc.property(steps, (operations) => {
      const map = new BoundedMap<number, number>(3)
      let keys: number[] = []
      for (const [index, [method, key]] of operations.entries()) {
        map[method](key, index)
        if (method === 'refresh' || !keys.includes(key))
          keys = [...keys.filter((one) => one !== key), key].slice(-3)
        expect([[...map.keys()], map.get(key)]).toEqual([keys, index])
      }
    }),
  )
})
