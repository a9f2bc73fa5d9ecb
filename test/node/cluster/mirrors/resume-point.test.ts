// Where replication resumes or resets, and how sequence numbers are mapped.
import { describe, expect, test } from 'vitest'
import fc from 'fast-check'
import { hasDiverged, resumePoint } from '../../../../node/cluster/mirrors/resume-point.ts'
import { numberingSpan } from '../../../../runtime/contracts/journal.ts'
import type { PrimaryLog } from '../../../../node/cluster/mirrors/resume-point.ts'

/** Records from a number on, each with its epoch. */
function original(firstSeq: number, epochs: readonly number[]): PrimaryLog {
  const seq = epochs.length === 0 ? 0 : firstSeq + epochs.length - 1
  return { firstSeq: epochs.length === 0 ? 0 : firstSeq, seq, epochAt: async (at) => epochs[at - firstSeq] }
}

describe('a replica', () => {
  test('that is empty starts at the first record', async () => {
    expect(await resumePoint({ seq: 0, epoch: 0 }, original(1, [5, 5]))).toEqual({
      shift: 0,
      sent: 0,
      isAnew: false,
    })
  })

  test('resumes after the last common record', async () => {
    expect(await resumePoint({ seq: 2, epoch: 5 }, original(1, [5, 5, 6]))).toEqual({
      shift: 0,
      sent: 2,
      isAnew: false,
    })
  })

  test.each([
    ['has another record with that number', { seq: 2, epoch: 4 }, original(1, [5, 5, 6])],
    ['has more than the original', { seq: 9, epoch: 5 }, original(1, [5, 5, 6])],
  ] as const)('that %s resets into the next span', async (_, there, of) => {
    expect(await resumePoint(there, of)).toEqual({ shift: numberingSpan, sent: 0, isAnew: true })
  })

  test('that lacks compacted records resets to the first retained one', async () => {
    expect(await resumePoint({ seq: 3, epoch: 5 }, original(100, [5, 5]))).toEqual({
      shift: 0,
      sent: 99,
      isAnew: true,
    })
    expect(await resumePoint({ seq: 0, epoch: 0 }, original(100, [5, 5]))).toEqual({
      shift: 0,
      sent: 99,
      isAnew: true,
    })
  })

  test('that was reset still matches by sequence number, even after promotion', async () => {
    const there = { seq: numberingSpan + 2, epoch: 5 }
    const here = { seq: 2, epoch: 5 }
    expect(await resumePoint(there, original(1, [5, 5, 6]))).toEqual({
      shift: numberingSpan,
      sent: 2,
      isAnew: false,
    })
    const turned = original(numberingSpan + 1, [5, 5, 6])
    expect(await resumePoint(here, turned)).toEqual({
      shift: -numberingSpan,
      sent: numberingSpan + 2,
      isAnew: false,
    })
  })

  test('that resets is numbered above all its existing records', async () => {
    const numbers = fc.tuple(fc.nat(3), fc.nat(40)).map(([spans, seq]) => spans * numberingSpan + seq)
    await fc.assert(
      fc.asyncProperty(numbers, numbers, fc.nat(5), async (seq, firstSeq, count) => {
        const of = original(
          Math.max(1, firstSeq),
          Array.from({ length: count + 1 }, () => 7),
        )
        const { shift, sent, isAnew } = await resumePoint({ seq, epoch: 3 }, of)
        if (isAnew) expect(sent + shift > seq || seq === 0).toBe(true)
        else expect([seq, sent]).toEqual([0, 0])
      }),
    )
  })
})

test.each([
  ['the primary has a record of another writer', 4, { kind: 'commit', epoch: 6 }, true],
  ['the primary has not written that far', 9, undefined, true],
  ['another writer has ended the actor', 5, { kind: 'end', epoch: 6 }, true],
  ['a later state has replaced the record', 4, undefined, false],
  ["the primary's own copy began with a reset", 4, { kind: 'end', epoch: 6 }, false],
] as const)('whether a replica has diverged if, at its last record, %s', (_, seq, own, expected) => {
  expect(hasDiverged({ seq, epoch: 5 }, { seq: 5 }, own)).toBe(expected)
})
