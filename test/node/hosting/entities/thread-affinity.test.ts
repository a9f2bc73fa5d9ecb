// Tests thread affinity of passivated entities.
import { expect, test } from 'vitest'
import {
  affinityMsMax,
  ThreadAffinity,
  affinitiesMax,
} from '../../../../node/hosting/entities/thread-affinity.ts'

test('returns the previous thread once', () => {
  const pins = new ThreadAffinity()
  pins.note('a/1', 2, 0)
  expect(pins.take('a/1', affinityMsMax - 1)).toBe(2)
  expect(pins.take('a/1', 0)).toBeUndefined()
})

test('expires after a minute and is pruned by later inserts', () => {
  const pins = new ThreadAffinity()
  pins.note('a/1', 2, 0)
  pins.note('a/2', 2, 0)
  pins.note('a/3', 2, affinityMsMax)
  expect(pins.count).toBe(1)
  pins.note('a/4', 2, affinityMsMax)
  expect(pins.take('a/4', affinityMsMax * 2)).toBeUndefined()
})

test('evicts the oldest entries at the limit', () => {
  const pins = new ThreadAffinity()
  for (let key = 0; key <= affinitiesMax + 10; key++) pins.note(`a/${key}`, 1, 0)
  expect(pins.count).toBe(affinitiesMax)
  expect(pins.take('a/0', 1)).toBeUndefined()
  expect(pins.take(`a/${affinitiesMax}`, 1)).toBe(1)
})
