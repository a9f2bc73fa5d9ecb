// A release adds a field and an order to many entities, is killed during the build, is rolled back, and is released again.
// TEST_ENTITIES sets their number, such as 1000000. Three embedded nodes get a tenth, but at least the default.
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test, vi } from 'vitest'
import { MixedCluster } from '../../../../compatibility/mixed-cluster.ts'
import { postgresBin, startPostgres } from '../../../../support/postgres.ts'
import { storeInFolder, storeInPostgres } from '../../../../support/stored-entities.ts'
import { TicketModel } from './ticket-model.ts'
import { fieldsOf } from './tickets-app.ts'

const entitiesDefault = 50_000
const entities = Number(process.env['TEST_ENTITIES'] ?? entitiesDefault)
const timeoutMs = 600_000 + 5 * entities
/** A build is slower beside queries, so a larger one gets about as many lookups, with longer pauses. */
const lookupPauseMs = (100 * entities) / entitiesDefault
const filledAtOnce = 500

function clientOf(connection) {
  return {
    index: fieldsOf,
    set: (state) =>
      connection.entity('ticket', `t${state.id}`).ask('set', state, { timeoutMs: 60_000, retry: true }),
    async query(query) {
      const result = await connection.query('ticket', query)
      // During a rollout, only some owners have the added field.
      for (const { fields } of result.rows) delete fields.score
      return result
    },
  }
}

/** Pages and lookups, whose cost does not grow with the data, so that each has to succeed within the default timeout. */
async function checkLookups(model, client) {
  const id = Math.floor(((model.sent.length * Math.SQRT2) % 1) * model.sent.length)
  await Promise.all([model.write(client, id), model.create(client, 1)])
  const rowOf = (one) => ({ key: `t${one}`, fields: fieldsOf({ id: one, n: model.acknowledged[one] }) })
  const newest = { where: { members: { contains: 'all' } }, orderBy: 'id', descending: true, limit: 1 }
  const results = await Promise.all(
    [{ keys: [`t${id}`] }, { where: { id } }, newest].map((query) => client.query(query)),
  )
  expect(results).toMatchObject(
    [id, id, model.sent.length - 1].map((one) => ({ rows: [rowOf(one)], isComplete: true })),
  )
}

test.for(['lone', 'postgres', 'embedded'])(
  'old queries agree with the model: %s',
  { timeout: timeoutMs },
  async (mode, { skip }) => {
    skip(mode === 'postgres' && postgresBin() === undefined)
    await using server = mode === 'postgres' ? await startPostgres() : undefined
    await using cluster = new MixedCluster(server?.url, join(import.meta.dirname, 'served-app.ts'))
    cluster.isLone = mode === 'lone'
    const names = mode === 'embedded' ? ['a', 'b', 'c'] : ['a']
    const size = mode === 'embedded' ? Math.max(entities / 10, Math.min(entities, entitiesDefault)) : entities
    const startMs = performance.now()
    const report = (step) =>
      console.log(`${mode}, ${Math.round((performance.now() - startMs) / 1_000)} s: ${step}`)
    const tickets = { count: size, entityAt: (id) => ({ path: `ticket/t${id}`, state: { id, n: 1 } }) }
    if (server !== undefined) await storeInPostgres(server.url, tickets)
    if (mode === 'lone') await storeInFolder(cluster.folderOf('a'), 'a', tickets)
    vi.stubEnv('TICKETS_RELEASE', 'first')
    for (const name of names) await cluster.start(name, 'current')
    using connection = cluster.connect('a')
    const [model, client] = [new TicketModel(1), clientOf(connection)]
    if (mode !== 'embedded') model.created(size)
    while (model.sent.length < size) {
      await connection.call('ticket fill', {
        ids: Array.from({ length: filledAtOnce }, (_, index) => model.sent.length + index),
      })
      model.created(filledAtOnce)
    }
    report(`${size} entities are stored`)
    await vi.waitFor(() => client.query({ limit: 0, timeoutMs: 0 }), { timeout: timeoutMs, interval: 1_000 })
    report('the first index is built')
    // These totals read up to every entity.
    const checkTotals = () => model.check(client, { timeoutMs: 60_000 })
    const isBuilding = async (name) =>
      (await cluster.post('commands/query', { type: 'ticket', limit: 0 }, name)).building !== undefined
    async function restart(name, release, signal?) {
      await cluster.stop(name, signal)
      vi.stubEnv('TICKETS_RELEASE', release)
      await cluster.start(name, 'current')
      await checkLookups(model, client)
      report(`${name} runs the release "${release}"`)
    }
    await checkTotals()

    await restart('a', 'added')
    await expect.poll(() => isBuilding('a')).toBe(true)
    await restart('a', 'added', 'SIGKILL')
    await checkTotals()
    await restart('a', 'first', 'SIGKILL')
    await checkTotals()

    for (const name of names) {
      await restart(name, 'added')
      while (await isBuilding(name)) await checkLookups(model, client).then(() => sleep(lookupPauseMs))
      report(`${name} has built the new index`)
    }
    await checkTotals()
    expect(
      await client.query({ where: { score: 3 }, count: true, limit: 0, timeoutMs: 60_000 }),
    ).toMatchObject({
      total: model.acknowledged.filter((n, id) => (id + n) % 5 === 3).length,
      isComplete: true,
    })
  },
)
