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

test('has the entries of a plain map that drops its first, after any operations', () => {
  const kinds = fc.constantFrom('set', 'set', 'set', 'refresh', 'refresh', 'delete')
  const operations = fc.array(fc.tuple(kinds, fc.nat(600)), { minLength: 1_500, maxLength: 2_000 })
  fc.assert(
    fc.property(fc.constantFrom(1, 3, 300), operations, (sizeMax, all) => {
      const [map, plain] = [new BoundedMap<number, number>(sizeMax), new Map<number, number>()]
      for (const [at, [kind, key]] of all.entries()) {
        if (at === 100) for (const one of [map, plain]) one.clear()
        map[kind](key, at)
        if (kind !== 'set') plain.delete(key)
        if (kind !== 'delete') plain.set(key, at)
        if (plain.size > sizeMax) plain.delete(plain.keys().next().value)
        if (map.oldestKey !== plain.keys().next().value) expect.fail(`after operation ${at}`)
      }
      expect([...map]).toEqual([...plain])
    }),
    { numRuns: 20 },
  )
})
