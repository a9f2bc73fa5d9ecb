// Tests the payload and state sizes of the `threads` suite.
import { describe, expect, test } from 'vitest'
import { sampleState } from '../../../bench/threads/sample-state.ts'
import { payloads, sumOf } from '../../../bench/threads/payload.ts'

const jsonBytes = (value: unknown) => Buffer.byteLength(JSON.stringify(value))

describe('payloads', () => {
  for (const [name, least, most] of [
    ['16', 14, 20],
    ['100', 90, 110],
    ['1k', 1_000, 1_060],
  ] as const) {
    test(`"${name}" is always ${least} to ${most} bytes of JSON`, () => {
      for (const index of [0, 99_999]) {
        expect(jsonBytes(payloads[name].make(index))).toBeGreaterThanOrEqual(least)
        expect(jsonBytes(payloads[name].make(index))).toBeLessThanOrEqual(most)
      }
    })
  }

  test('"64k" is 65,536 bytes', () => {
    expect(payloads['64k'].make(0)).toHaveLength(65_536)
  })

  test('the checksum covers every payload', () => {
    expect(sumOf(payloads['100'], 5)).toBe(0 + 1 + 2 + 3 + 4)
    expect(sumOf(payloads['1k'], 3)).toBe(0 + 1 + 2)
    expect(sumOf(payloads['64k'], 2)).toBe(7 + 7)
  })

  test('a repetition is a whole number of credit grants, and more than two', () => {
    for (const { messages, creditMessages } of Object.values(payloads)) {
      expect(messages % creditMessages).toBe(0)
      expect(messages / creditMessages).toBeGreaterThan(2)
    }
  })
})

describe('sample state', () => {
  for (const bytes of [100, 1_024, 65_536, 1_048_576]) {
    test(`is just over ${bytes} bytes`, () => {
      expect(jsonBytes(sampleState(bytes))).toBeGreaterThanOrEqual(bytes)
      expect(jsonBytes(sampleState(bytes))).toBeLessThan(bytes + 100)
    })
  }

  test('no two entries are the same', () => {
    const ids = sampleState(1_024).map(({ id }) => id)
    expect(new Set(ids).size).toBe(ids.length)
  })
})
