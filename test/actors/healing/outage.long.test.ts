// Problems that no repair ends, on three nodes: the demo's crash loop and a lost database.
import { defineApp } from 'troupe'
import { expect, test } from 'vitest'
import { feedReader, priceFeed } from '../../../actors/healing/demo.ts'
import { quickHealing } from '../../../scenarios/stories/self-heal/incidents.ts'
import { postgresBin, startPostgres } from '../../support/postgres.ts'
import { serveInProcess } from '../../support/serve.ts'
import { eventually, incidentWith, startReceiver } from './support.ts'

const app = defineApp({ name: 'feeds', requires: ['healing'], actors: [priceFeed, feedReader] })

test.skipIf(postgresBin() === undefined)(
  'a move does not resolve a crash loop, and a lost database is one alert',
  async () => {
    using receiver = await startReceiver()
    await using postgres = await startPostgres({ fsync: 'off' })
    await using nodes = new AsyncDisposableStack()
    const store = { url: postgres.url, secret: 'a secret for the test cluster' }
    const config = {
      healing: { ...quickHealing, outageMs: 3_000, alerts: [{ type: 'webhook', url: receiver.url }] },
    }
    const services: any[] = []
    for (const name of ['a', 'b', 'c'])
      services.push(nodes.use(await serveInProcess({ name, store, apps: [app], config })))
    await eventually(async () => expect((await services[0].call('healing status')).nodes).toHaveLength(3))
    await services[0].node.spawn(priceFeed, 'price-feed')
    const ineffective = { option: expect.objectContaining({ action: 'move' }), outcome: 'ineffective' }
    const attempts = expect.arrayContaining([expect.objectContaining(ineffective)])
    await incidentWith(services[0].call, 1, { status: 'voting', cause: { kind: 'crash-loop' }, attempts })
    const notices = () =>
      receiver.requests.filter(({ body }) => body.id.startsWith('outage-')).map(({ body }) => body.status)

    await postgres.crash()
    const roleOf = ({ node }: any) => node.apps.stateOf('healing').peers.call(node.name, 'outage-role')
    await eventually(async () => expect(await Promise.all(services.map(roleOf))).not.toContain('unaffected'))
    await eventually(() => expect(notices()).toContain('firing'))
    await postgres.start()
    await eventually(() => expect(notices()).toContain('resolved'))
    expect(notices()).toEqual(['firing', 'resolved'])
  },
)
