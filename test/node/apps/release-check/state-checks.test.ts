// Releases that would reset a stored field.
import { expect, test } from 'vitest'
import { defineEntity } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { shapeProblems } from '../../../../node/apps/release-check/state-checks.ts'
import { journalSource, rebuildState } from '../../../../runtime/durable/state/replay.ts'
import { FieldChanges } from '../../../../node/apps/release-check/field-changes.ts'
import { TypeFindings } from '../../../../node/apps/release-check/findings.ts'

const user = (state, spec = {}): any =>
  defineEntity('user', { state: () => state, on: { set: (self, next) => void (self.state = next) }, ...spec })

/** Loads a stored user with a release whose `state()` returns `initial`. */
async function load(initial, spec?) {
  await using node = await startTestNode()
  const ref: any = node.entity(user({ balance: 0, stats: { seen: 0 } }), 'ada')
  await ref.ask('set', { balance: 500, stats: { seen: 1 } })
  const { journal, codec } = node.runtime.host.durability!
  const actor = { definition: user(initial, spec), id: ref.path, fresh: () => structuredClone(initial) }
  const replay = await rebuildState(actor, codec, journalSource(journal, ref.path))
  const [found, fields] = [new TypeFindings('user'), new FieldChanges(actor.definition)]
  for (const problem of [
    ...fields.take(ref.path, replay, initial, undefined),
    ...shapeProblems(replay, initial),
  ])
    found.add(ref.path, problem)
  fields.addRenames(found)
  return {
    state: replay.state,
    failures: found
      .list(true)
      .filter(({ level }) => level === 'failure')
      .map(({ text }) => text),
  }
}

test.each([
  [{ cents: 0, stats: { seen: 0 } }, [expect.stringMatching(/"balance".*"cents"/)]],
  [{ balance: 0, stats: { seen: 0, liked: 0 } }, [expect.stringContaining('"stats.liked"')]],
  [{ balance: 0, stats: { views: [] } }, [expect.stringContaining('"stats.views"')]],
  [{ balance: 0, stats: { seen: 0 }, name: '' }, []],
  [{ balance: 0 }, []],
])('the check of %j, without and with an upgrade', async (initial, failures) => {
  expect((await load(initial)).failures).toEqual(failures)
  expect((await load(initial, { version: 2, upgrade: (old) => old })).failures).toEqual([])
})

test('an upgrade must return each field that the stored state and state() share', async () => {
  const initial = { balance: 0, name: '' }
  for (const upgrade of [
    () => ({ name: 'Ada' }),
    (old) => delete old.balance && old,
    (old) => ({ balance: old.balanse }),
  ])
    await expect(load(initial, { version: 2, upgrade })).rejects.toMatchObject({
      code: 'upgrade-failed',
      message: expect.stringContaining('left out "balance"'),
    })
  const upgrade = ({ balance }) => ({ balance })
  expect((await load(initial, { version: 2, upgrade })).state).toEqual({ balance: 500, name: '' })
})

test('an upgrade must return the nested fields too, unless it replaces their object', async () => {
  const initial = { balance: 0, stats: { seen: 0, liked: 0 } }
  const upgraded = (stats) => load(initial, { version: 2, upgrade: (old) => ({ ...old, stats }) })
  await expect(upgraded({ liked: 0 })).rejects.toThrow('left out "stats.seen"')
  expect((await upgraded({ seen: 1, liked: 0 })).failures).toEqual([])
  expect((await upgraded(null)).state).toEqual({ balance: 500, stats: null })
})
