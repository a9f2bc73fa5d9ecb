// A root must not start if its latest records cannot be found or fetched.
import { expect, test } from 'vitest'
import { account } from './account.ts'
import { Definitions } from '../../../../node/platform/modules/definitions.ts'
import { claimAndFetch } from '../../../../node/cluster/mirrors/failover/fetch-latest.ts'
import { MirrorFixture } from './mirror-fixture.ts'

const order = { path: 'bank/ada', definition: account.name, version: 1, args: [], options: {} }

test.each(['move-trace', 'move-bequeath'])(
  'a failed %s names the node and releases the claim',
  async (method) => {
    const fixture = new MirrorFixture()
    await fixture.persist(2, order.path)
    fixture.failing.add(method)
    const definitions = new Definitions()
    await definitions.load(new URL('account.ts', import.meta.url).pathname)
    const released: unknown[] = []
    const claims = {
      async claim() {
        fixture.town.claim(1, order.path, { onLoss: 'follow' })
        return 2 ** 20
      },
      release: (...home: unknown[]) => void released.push(home),
    }
    const context = { mirrors: fixture.node(1).mirrors, facts: fixture.town.state }
    const outcome = claimAndFetch(order, context, { definitions, claims }).catch((fault: unknown) => fault)
    await fixture.clock.advance(1_000)
    expect(await outcome).toMatchObject({ code: 'records-unreachable', details: { holders: ['b'] } })
    expect(released).toEqual([['bank/ada', 1]])
  },
)
