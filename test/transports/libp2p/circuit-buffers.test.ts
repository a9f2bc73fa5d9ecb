// Tests the limit on the bytes that a proxy buffers for all circuits.
import { expect, test } from 'vitest'
import { CircuitBuffers } from '../../../transports/libp2p/relay/circuit-buffers.ts'

const mebibyte = 1_048_576

test('cuts the fullest circuits until the total is within the limit, and ignores closed ones', () => {
  const buffers = new CircuitBuffers()
  const cut: number[] = []
  const fill = (size: number) => {
    const buffer = { bytes: () => size * mebibyte, cut: () => void cut.push(size) }
    buffers.add(buffer)
    buffers.received(size * mebibyte)
    return buffer
  }
  buffers.delete(fill(16))
  for (const size of [2, 3, ...Array.from({ length: 251 }, () => 1)]) fill(size)
  expect(cut).toEqual([])
  fill(1)
  fill(1)
  expect(cut).toEqual([3])
})
