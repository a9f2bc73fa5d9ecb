// Tests that commit flags decide each move exactly once.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { CommitFlags, movesMax } from '../../../../../node/hosting/root-moves/thread/commit-flags.ts'

test('a committed move cannot be aborted', () => {
  const main = new CommitFlags()
  const move = main.begin()!
  const target = new CommitFlags(main.words)
  expect(target.commit(move)).toBe(true)
  expect(target.commit(move)).toBe(false)
  expect([main.abort(move), new CommitFlags(main.words).abort(move)]).toEqual(['committed', 'committed'])
})

test('an aborted move cannot be committed', () => {
  const main = new CommitFlags()
  const move = main.begin()!
  expect(main.abort(move)).toBe('aborted')
  expect(new CommitFlags(main.words).commit(move)).toBe(false)
  expect(main.abort(move)).toBe('aborted')
})

test('all parties agree on one decision in any order', () => {
  fc.assert(
    fc.property(fc.array(fc.boolean(), { minLength: 1, maxLength: 12 }), (tries) => {
      const main = new CommitFlags()
      const move = main.begin()!
      const threads = tries.map(() => new CommitFlags(main.words))
      const said = tries.map((isCommit, index) =>
        isCommit ? threads[index]!.commit(move) : threads[index]!.abort(move),
      )
      expect(said.filter((one) => one === true)).toHaveLength(tries[0] === true ? 1 : 0)
      const truth = tries[0] === true ? 'committed' : 'aborted'
      expect(threads.map((thread) => thread.abort(move))).toEqual(tries.map(() => truth))
    }),
  )
})

test('a stale decision does not affect a reused flag', () => {
  const main = new CommitFlags()
  const old = main.begin()!
  main.end(old)
  const next = main.begin()!
  expect(next.slot).toBe(old.slot)
  expect(next.number).not.toBe(old.number)
  expect(main.commit(old)).toBe(false)
  expect(main.abort(old)).toBe('aborted')
  expect(main.commit(next)).toBe(true)
  expect(main.abort(old)).toBe('aborted')
})

test('concurrent moves get distinct flags, up to the limit', () => {
  const main = new CommitFlags()
  const moves = Array.from({ length: movesMax }, () => main.begin()!)
  expect(new Set(moves.map(({ slot }) => slot)).size).toBe(movesMax)
  expect(main.begin()).toBeUndefined()
  main.end(moves[7]!)
  expect(main.begin()).toMatchObject({ slot: moves[7]!.slot })
  expect(main.begin()).toBeUndefined()
})

test('only the creating thread allocates flags', () => {
  expect(new CommitFlags(new CommitFlags().words).begin()).toBeUndefined()
})
