// A cluster that an earlier release has left raises itself before it serves. Real releases are in test/compatibility.
import { describe, expect, test } from 'vitest'
import { sameBehaviour } from '../../../../runtime/cluster/state/compatibility-setting.ts'
import { Bank, stores } from '../membership/bank.ts'

const names = ['a', 'b', 'c']
const stateOf = ({ cluster: { facts } }) => [facts.formatLevel, facts.setting(sameBehaviour.key)]

describe.each(stores)('with the store %s', (store) => {
  test.each([1, 2, 3, 5, 8, 9])(
    'a cluster of level %i serves at level 9, and takes a drain',
    async (level) => {
      await using bank = new Bank(store)
      const nodes = await bank.open(names, () => ({ foundingLevel: level }))
      expect(nodes.map(stateOf)).toEqual(names.map(() => [9, '0.8']))
      const drained = await bank.through(bank.node('a').node.admin.drain('c'))
      expect(drained).toMatchObject({ status: 'draining', shards: 0 })
      expect(await bank.deposit('b', 5_000)).toBe(1)
      expect(await bank.wrongAccounts('a')).toEqual([])
    },
  )

  test('a new cluster needs no setting', async () => {
    await using bank = new Bank(store)
    expect((await bank.open(names)).map(stateOf)).toEqual(names.map(() => [10, undefined]))
  })

  test('nodes stop when one of 0.8.0 stores another compatibility, and serve again after a full stop', async () => {
    await using bank = new Bank(store)
    const nodes = await bank.open(names, () => ({ foundingLevel: 9 }))
    await bank.through(nodes[0].cluster.councilClient.proposals.order({ ...sameBehaviour, value: '0.6' }))
    const fault = await bank.through(Promise.race(nodes.map(({ cluster }) => cluster.failed)))
    expect(fault).toMatchObject({ code: 'member-outdated', hint: expect.stringContaining('stop all nodes') })
    for (const name of names) bank.kill(name)
    await bank.restartAll(names)
    expect(bank.running.map(stateOf)).toEqual(names.map(() => [9, '0.8']))
    expect(await bank.deposit('b', 10_000)).toBe(1)
    expect(await bank.wrongAccounts('a')).toEqual([])
  })
})
