// Random operations of several callers in three tenants, over every way in, against a model of each tenant alone.
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { freshUrl, secret } from '../../stores/postgres/servers.ts'
import { membersOf, plan, step, TenantModel, tenantNames } from './model.ts'
import { serveDesk } from './served-desk.ts'

async function compareWithModel(options: object, numRuns: number) {
  await using desk = await serveDesk(options)
  const people = {
    ...Object.fromEntries(['ann', 'bob', 'pat'].map((id) => [id, desk.user(id)])),
    eve: desk.user('eve', ['agent', 'owner']),
    anonymous: desk.anonymous(),
  }
  const codes = new Set()
  let round = 0
  const property = fc.asyncProperty(fc.array(step, { minLength: 40, maxLength: 60 }), async (steps) => {
    round++
    const tenants = tenantNames.map((name, at) => new TenantModel(`${round}${name}`, at))
    for (const [at, { id }] of tenants.entries()) await desk.found(id, membersOf(at))
    const visitors = { ...people, token: desk.withToken(await desk.tokenOf(tenants[0].id, 'agent')) }
    const counts = [0, 0, 0]
    for (const given of steps) {
      const { caller, expected, take } = plan(tenants, given, counts)
      const { error, ...outcome } = await take(visitors[caller])
      expect({ given, ...outcome }, error?.message).toEqual({ given, ...expected })
      expect(JSON.stringify(error ?? '')).not.toContain('secret')
      codes.add(outcome.code)
    }
    for (const { id, texts } of tenants) {
      const exported = await Array.fromAsync<any>(desk.node.admin.exportTenant(id))
      expect(exported.map(({ type, key, state }) => [type, key, state.text]).toSorted()).toEqual(
        [['org', id, undefined], ...Array.from(texts, (entry) => ['ticket', ...entry])].toSorted(),
      )
    }
  })
  await fc.assert(property, { numRuns: Number(process.env.TEST_RUNS ?? numRuns), endOnFailure: true })
  expect(codes).toEqual(new Set([undefined, 'auth-required', 'access-denied', 'tenant-denied']))
}

test('each tenant gets what it would get alone', () => compareWithModel({ temporary: true }, 10))

test.skipIf(postgresBin() === undefined)('so it does on PostgreSQL, with a worker', async () => {
  await using server = await startPostgres({ fsync: 'off' })
  await compareWithModel({ store: { url: freshUrl(server), secret }, threads: 1 }, 4)
})
