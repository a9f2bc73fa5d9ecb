// Mirror selection.
import { expect, test } from 'vitest'
import { journalless } from '../../../../runtime/cluster/state/member.ts'
import { nextMirrors } from '../../../../runtime/cluster/placement/next-mirrors.ts'
import type { MirrorMember } from '../../../../runtime/cluster/placement/next-mirrors.ts'

function member(number: number, more: Partial<MirrorMember> = {}): MirrorMember {
  return {
    number,
    name: `n${number}`,
    kind: 'trusted',
    status: 'up',
    labels: [],
    hosts: ['one@1'],
    mirrors: [],
    ...more,
  }
}

function next(
  members: readonly MirrorMember[],
  count: number = 1,
  late: readonly number[] = [],
): readonly number[] {
  return nextMirrors(members, { of: members[0]!, count, late: new Set(late) })
}

test('mirroring starts at three nodes', () => {
  expect(next([member(1), member(2)])).toEqual([])
  expect(next([member(1), member(2), member(3, { kind: 'local' })])).toEqual([])
  expect(next([member(1), member(2), member(3)])).toHaveLength(1)
  expect(next([member(1), member(2), member(3)], 0)).toEqual([])
})

test('keeps a healthy mirror, even with only two nodes left', () => {
  expect(next([member(1, { mirrors: [3] }), member(2), member(3), member(4)])).toEqual([3])
  expect(next([member(1, { mirrors: [3] }), member(2), member(3)], 1, [3])).toEqual([2])
  expect(next([member(1, { mirrors: [3] }), member(2), member(3, { status: 'draining' })])).toEqual([2])
  expect(next([member(1, { mirrors: [3] }), member(2)])).toEqual([2])
  expect(next([member(1, { mirrors: [3] })])).toEqual([])
})

test('prefers a lagging mirror to none', () => {
  expect(next([member(1, { mirrors: [3] }), member(3)], 1, [3])).toEqual([3])
})

test('prefers a node with the same definitions that mirrors the fewest members', () => {
  const poor = member(2, { hosts: [] })
  const busy = member(4, { mirrors: [3] })
  expect(next([member(1), poor, member(3), busy])).toEqual([4])
  expect(next([member(1), poor, member(3)])).toEqual([3])
})

test('a node without a journal is never a mirror but counts towards the minimum', () => {
  const console = member(3, { labels: [journalless] })
  expect(next([member(1), member(2), console])).toEqual([2])
  expect(next([member(1, { mirrors: [2] }), console])).toEqual([])
  expect(next([member(1, { mirrors: [3] }), console], 1, [3])).toEqual([])
  expect(next([member(1), { ...console, number: 2 }, console])).toEqual([])
})

test('spreads mirrors evenly', () => {
  let members = Array.from({ length: 12 }, (_, index) => member(index + 1))
  for (const { number } of members) {
    const of = members.find((one) => one.number === number)!
    const mirrors = nextMirrors(members, { of, count: 1, late: new Set() })
    members = members.map((one) => (one === of ? { ...one, mirrors } : one))
  }
  const counts = members.map(({ number }) => members.filter(({ mirrors }) => mirrors.includes(number)).length)
  // A node cannot mirror itself, so the last may have to share a mirror.
  expect(Math.max(...counts)).toBeLessThanOrEqual(2)
})

test('spreads copies over the declared zones, unless that mirror lags', () => {
  const zoned = (mirrors: number[]) =>
    ['a', 'a', 'b', 'b', 'c'].map((zone, index) =>
      member(index + 1, { labels: [`zone=${zone}`], mirrors: index === 0 ? mirrors : [] }),
    )
  expect(next(zoned([2]).slice(0, 3))).toEqual([3])
  expect(next(zoned([3]).slice(0, 3), 1, [3])).toEqual([2])
  expect(next(zoned([4, 3]), 2)).toEqual([4, 5])
  expect(next(zoned([2, 4, 5]), 3)).toEqual([2, 4, 5])
})

test.each([1, 2])('members that all choose %i at once come to rest with even shares', (count) => {
  for (const sizes of [[3], [6], [12], [3, 4, 5, 6, 7], [3, 9]]) {
    let members: MirrorMember[] = []
    const round = () =>
      members.map((of) => ({
        ...of,
        mirrors: nextMirrors(members, { of, count, late: new Set(), mayRelieve: () => true }),
      }))
    for (const size of sizes) {
      while (members.length < size) members.push(member(members.length + 1))
      for (let turn = 0; turn < size; turn++) members = round()
      expect(round()).toEqual(members)
      const served = members.map(
        ({ number }) => members.filter(({ mirrors }) => mirrors.includes(number)).length,
      )
      expect(served).toEqual(members.map(() => count))
    }
  }
})
