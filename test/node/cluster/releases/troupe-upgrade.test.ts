// A cluster that an earlier release has left raises itself before it serves. Real releases are in test/compatibility.
import { describe, expect, test } from 'vitest'
import { idSecretKey } from '../../../../runtime/durable/keys/id-secret.ts'
import { Bank, stores } from '../membership/bank.ts'

const names = ['a', 'b', 'c']
const stateOf = ({ cluster: { facts } }) => [facts.formatLevel, facts.setting(idSecretKey)]

describe.each(stores)('with the store %s', (store) => {
  test.each([1, 2, 3, 5, 8, 9])(
    'a cluster of level %i serves at level 10 with one secret for its ids, and takes a drain',
    async (level) => {
      await using bank = new Bank(store)
      const nodes = await bank.open(names, () => ({ foundingLevel: level }))
      const [, secret] = stateOf(nodes[0])
      expect(secret).toMatch(/^\d+ \S+$/)
      expect(nodes.map(stateOf)).toEqual(names.map(() => [10, secret]))
      const drained = await bank.through(bank.node('a').node.admin.drain('c'))
      expect(drained).toMatchObject({ status: 'draining', shards: 0 })
      expect(await bank.deposit('b', 5_000)).toBe(1)
      expect(await bank.wrongAccounts('a')).toEqual([])
    },
  )

  test('a new cluster has the newest level', async () => {
    await using bank = new Bank(store)
    expect((await bank.open(names)).map(({ cluster }) => cluster.facts.formatLevel)).toEqual([11, 11, 11])
  })
})
