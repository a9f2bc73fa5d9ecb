// A root must not start if its latest records cannot be fetched.
import { expect, test } from 'vitest'
import { account } from './account.ts'
import { Definitions } from '../../../node/definitions.ts'
import { claimAndFetch } from '../../../node/mirrors/failover/fetch-latest.ts'
import { MirrorFixture } from './mirror-fixture.ts'
import type { RootSpawnRequest } from '../../../node/threads/directory/spawn-request.ts'

const order: Omit<RootSpawnRequest, 'epoch'> = {
  path: 'bank/ada',
  definition: account.name,
  version: 1,
  args: [],
  options: {},
}

async function definitions(): Promise<Definitions> {
  const loaded = new Definitions()
  await loaded.load(new URL('account.ts', import.meta.url).pathname)
  return loaded
}

test('a failed fetch names the source node and releases the claim', async () => {
  const fixture = new MirrorFixture()
  const asked: string[] = []
  const released: unknown[] = []
  const ground = {
    mirrors: fixture.node(1).mirrors,
    facts: fixture.town.state,
    member: 1,
    async call(member: number, verb: string) {
      asked.push(`${verb} ${member}`)
      if (verb === 'move-bequeath') throw new Error('its disk is broken')
      return [{ epoch: member, records: 1 }]
    },
  }
  const claims = {
    claim: () => Promise.resolve(2 ** 20),
    release: (...home: unknown[]) => void released.push(home),
  }
  const parts = { definitions: await definitions(), claims }
  const beginning = claimAndFetch(order, ground, parts)
  await expect(claimAndFetch(order, ground, parts)).rejects.toMatchObject({ code: 'name-taken' })
  await expect(beginning).rejects.toMatchObject({
    code: 'records-unreachable',
    message: expect.stringContaining('node "c" has its newest records'),
  })
  expect(asked.filter((one) => one === 'move-bequeath 3')).toHaveLength(3)
  expect(released).toEqual([['bank/ada', 1]])
})
