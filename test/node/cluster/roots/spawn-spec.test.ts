// Tests serialization of spawn specs.
import { expect, test } from 'vitest'
import { decodeSpawnSpec, encodeSpawnSpec } from '../../../../node/cluster/roots/spawn-spec.ts'
import { specBytesMax } from '../../../../runtime/cluster/state/home.ts'

const order = {
  path: 'bank',
  definition: 'bank',
  version: 3,
  args: [1, { deep: new Map([['a', 1n]]) }],
  options: {},
}

test('round-trips a spawn request with a new epoch', () => {
  const spec = encodeSpawnSpec(order)
  expect(decodeSpawnSpec({ top: 'bank', definition: 'bank@3', spec }, 9, () => undefined)).toEqual({
    ...order,
    epoch: 9,
  })
})

test('does not share buffers between specs', () => {
  const spec = encodeSpawnSpec(order)
  const before = spec.slice()
  encodeSpawnSpec({ ...order, path: 'other', args: ['x'.repeat(100)] })
  expect(spec).toEqual(before)
})

test('rejects oversized arguments, reporting size and limit', () => {
  const fits = encodeSpawnSpec({ ...order, args: ['x'.repeat(specBytesMax - 200)] })
  expect(fits.byteLength).toBeLessThanOrEqual(specBytesMax)
  const args = ['x'.repeat(specBytesMax)]
  expect(() => encodeSpawnSpec({ ...order, args })).toThrow(
    expect.objectContaining({
      code: 'payload-too-large',
      message: expect.stringContaining(`${specBytesMax}`),
    }) as Error,
  )
})

test('rejects unserializable arguments', () => {
  expect(() => encodeSpawnSpec({ ...order, args: [() => 1] })).toThrow(
    expect.objectContaining({ code: 'payload-unencodable' }) as Error,
  )
})

test('rejects malformed bytes', () => {
  expect(() =>
    decodeSpawnSpec(
      { top: 'bank', definition: 'bank@3', spec: Uint8Array.of(255, 255, 255) },
      1,
      () => undefined,
    ),
  ).toThrow(expect.objectContaining({ code: 'frame-malformed' }) as Error)
})

test('rejects a spec that does not match the claimed definition', () => {
  const home = { top: 'bank', definition: 'avatar@3', spec: encodeSpawnSpec(order) }
  expect(() => decodeSpawnSpec(home, 1, () => undefined)).toThrow(
    expect.objectContaining({ code: 'frame-malformed' }) as Error,
  )
})
