// Replication of one node's group entries with few tombstones, and lost or reordered messages.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { RemoteEntries } from '../../../../runtime/cluster/groups/remote-entries.ts'
import { keyOf, LocalEntries } from '../../../../runtime/cluster/groups/local-entries.ts'
import type { GroupDelta, DeltaRequest } from '../../../../runtime/cluster/groups/group-message.ts'

const step = fc.oneof(
  fc.record({ act: fc.constant('put' as const), pick: fc.nat(11), isIn: fc.boolean() }),
  fc.record({ act: fc.constant('put' as const), pick: fc.nat(11), isIn: fc.boolean() }),
  // Deliver any in-flight message, possibly again.
  fc.record({ act: fc.constantFrom('ask', 'news', 'news', 'lose'), pick: fc.nat(99), isIn: fc.boolean() }),
)

test('the replica converges and reports every net change', () => {
  fc.assert(
    fc.property(fc.array(step, { maxLength: 150, size: 'max' }), (story) => {
      const own = new LocalEntries({ leftKept: 1, changes: 2 })
      const far = new RemoteEntries()
      const heard = new Set<string>()
      const wants: DeltaRequest[] = []
      const underWay: GroupDelta[] = []
      const learn = (news: GroupDelta): void => {
        const { changes, want } = far.merge(news)
        for (const { group, path, isIn } of changes) {
          expect(heard.has(keyOf(group, path))).toBe(!isIn)
          if (isIn) heard.add(keyOf(group, path))
          else heard.delete(keyOf(group, path))
        }
        if (want !== undefined) wants.push(want)
      }
      for (const { act, pick, isIn } of story) {
        if (act === 'put') own.put(`g${pick % 3}`, `p${pick % 4}`, isIn)
        else if (act === 'ask') {
          const want = wants.length > 0 && isIn ? wants[pick % wants.length] : far.want(own.version)
          if (want !== undefined) underWay.push(own.delta(want))
        } else if (act === 'lose') underWay.splice(pick % (underWay.length + 1), 1)
        else if (underWay.length > 0) learn(underWay[pick % underWay.length]!)
      }
      wants.length = 0
      for (let round = 0; round < 50; round++) {
        const want = wants.pop() ?? far.want(own.version)
        if (want !== undefined) learn(own.delta(want))
      }
      const known = [...far.entries()].map(({ group, path }) => keyOf(group, path)).toSorted()
      const groups = ['g0', 'g1', 'g2'].flatMap((group) =>
        ['p0', 'p1', 'p2', 'p3'].filter((path) => own.has(group, path)).map((path) => keyOf(group, path)),
      )
      expect(known).toEqual(groups.toSorted())
      expect([...heard].toSorted()).toEqual(known)
    }),
    { numRuns: 2_000 },
  )
})

test('a reordered delta does not restore a removed entry', () => {
  const own = new LocalEntries({ leftKept: 10, changes: 2 })
  for (const path of ['first', 'a', 'b', 'c']) own.put('g', path, true)
  const old = own.delta({ from: 1, since: 1, isReset: false })
  own.put('g', 'a', false)
  const newer = own.delta({ from: 0, since: 0, isReset: false })
  expect([old.to, newer.to]).toEqual([3, 3])
  const late = {
    ...old,
    to: 6,
    version: 6,
    changes: [...old.changes, { version: 6, isIn: true, group: 'g', path: 'd' }],
  }
  const far = new RemoteEntries()
  far.merge(newer)
  expect(far.merge(late).changes.map(({ path }) => path)).toEqual(['d'])
  expect([...far.entries()].map(({ path }) => path)).toEqual(['first', 'b', 'd'])
})

test('a delta older than the sync does not restore an entry whose tombstone was pruned', () => {
  const own = new LocalEntries({ leftKept: 1, changes: 2 })
  const far = new RemoteEntries()
  const put = (path: string, isIn: boolean): void => void own.put('g', path, isIn)
  for (const path of ['a', 'b', 'gone']) put(path, true)
  const early = own.delta({ from: 2, since: 3, isReset: false })
  expect(early.changes.map(({ path }) => path)).toEqual(['gone'])
  put('gone', false)
  far.merge(own.delta({ from: 0, since: 0, isReset: false }))
  far.merge(early)
  for (const isIn of [true, false, true, false, true, false]) put('c', isIn)
  for (let want = far.want(own.version); want !== undefined;) want = far.merge(own.delta(want)).want
  expect([...far.entries()].map(({ path }) => path)).toEqual(['a', 'b'])
})
