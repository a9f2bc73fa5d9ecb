// Tenants stay apart through crashes and partitions, and an erasure finishes through them.
import fc from 'fast-check'
import { simulateApp } from 'troupe/testing'
import { expect, test } from 'vitest'
import { desk, org, ticket } from './desk.ts'
import { membersOf, plan, step, TenantModel, tenantNames } from './model.ts'

const seeds = Number(process.env.TEST_RUNS ?? 3)
const refusals = ['auth-required', 'access-denied', 'tenant-denied']

async function found(node, tenant: string, members: Record<string, string>) {
  const metadata = { caller: Object.keys(members)[0] }
  await node.entity(org, tenant).ask('found', undefined, { metadata, retry: true })
  for (const member of Object.entries(members))
    await node.entity(org, tenant).ask('admit', member, { retry: true })
}

test('each tenant gets what it would get alone', async () => {
  let answered = 0
  await simulateApp(desk, {
    seeds,
    troubleMs: 8_000,
    async setup({ node }) {
      for (const [at, id] of tenantNames.entries()) await found(node, id, membersOf(at))
    },
    async workload({ as, request, random, sleep }) {
      const tenants = tenantNames.map((id, at) => new TenantModel(id, at))
      const users = {
        eve: { id: 'eve', roles: ['owner'] },
        token: { id: 'ci', tenant: 'acme', roles: ['agent'] },
        anonymous: undefined,
      }
      const counts = [0, 0, 0]
      for (const given of fc.sample(step, { seed: random.integer(2 ** 30), numRuns: 80 })) {
        const { caller, expected, take } = plan(tenants, given, counts)
        const user = caller in users ? users[caller] : caller
        const visitor = { client: as(user), request: (path, init) => request(path, { ...init, as: user }) }
        // Every write sets a value, so it can be repeated after an outage.
        for (let tries = 0; ; tries++) {
          const { error, ...outcome } = await take(visitor)
          await sleep(100)
          if (error !== undefined && !refusals.includes(outcome.code) && tries < 200) continue
          expect({ given, ...outcome }).toEqual({ given, ...expected })
          answered++
          break
        }
      }
    },
  })
  expect(answered).toBeGreaterThanOrEqual(80 * seeds)
})

test('an erasure that its own run has begun finishes, although members keep writing', async () => {
  const keys = Array.from({ length: 6 }, (_, at) => at)
  const simulation = simulateApp(desk, {
    seeds,
    troubleMs: 8_000,
    async setup({ node }) {
      for (const tenant of ['acme', 'acme2']) {
        await found(node, tenant, { ann: 'owner' })
        for (const key of keys)
          await node.entity(ticket, `${tenant}/${key}`).ask('write', 'text', { retry: true })
      }
    },
    async workload({ as, sleep, random }) {
      const write = (key) =>
        as('ann')
          .entity('ticket', key)
          .ask('write', 'late')
          .then(
            () => 'ok',
            ({ code }) => code,
          )
      await sleep(random.integer(6_000))
      for (let at = 0; (await write(`acme/late${at}`)) !== 'access-denied'; at++) {
        as('ann')
          .entity('job', 'acme/bye')
          .ask('start', { way: 'erase own tenant', key: '' })
          .catch(() => {})
        await sleep(50)
      }
      await sleep(100_000)
    },
    async check({ node }) {
      const exported = async (tenant) =>
        (await Array.fromAsync<any>(node.admin.exportTenant(tenant))).map(({ key }) => key)
      expect(await exported('acme')).toEqual([])
      expect(await exported('acme2')).toEqual(['acme2', ...keys.map((key) => `acme2/${key}`)])
      expect((await node.query(ticket)).rows.length).toBe(keys.length)
      await expect(node.entity(ticket, 'acme/0').ask('write', 'again')).rejects.toMatchObject({
        code: 'tenant-erased',
      })
    },
  })
  await expect(simulation.then(() => 'passed')).resolves.toBe('passed')
})
