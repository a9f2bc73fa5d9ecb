// Proposals keep secrets out, and belong to accounts rather than names.
import { expect, test, vi } from 'vitest'
import { codeOf, startGovernance } from './support.ts'

vi.setConfig({ testTimeout: 60_000 })

test('refuses a secret given as a file, also in a nested proposal', async () => {
  const { as } = await startGovernance()
  const propose = (payload: object) => ({ title: 'Secret', kind: 'command', payload })
  const direct = propose({ name: 'secret set', input: { name: 'db', file: 'hidden' } })
  for (const input of [direct, propose({ name: 'proposal create', input: direct })])
    expect(await codeOf(as('ada', 'proposal create', input))).toBe('proposal-invalid')
})

test('gives a user one vote, in whichever case the voter was written', async () => {
  const { node, gov, as } = await startGovernance({ voters: [{ name: 'Ada' }, { name: 'oidc:Bob' }] })
  expect(await codeOf(node.apps.call('voter add', { name: 'ADA' }))).toBe('voter-exists')
  const { id } = await gov.propose({ title: 'Freeze' })
  const vote = (name: string) => codeOf(as(name, 'proposal vote', { id, choice: 'yes' }))
  expect([await vote('ada'), await vote('oidc:bob')]).toEqual(['accepted', 'ballot-ineligible'])
  expect((await gov.get(id)).ballots).toMatchObject([{ voter: 'Ada' }])
})

test('gives a new user of the same name nothing until they are made a voter', async () => {
  const { node } = await startGovernance()
  const admin = (name: string, input: object) => node.apps.call<any>(name, input)
  const account = { name: 'ada', password: 'correct horse' }
  const create = async () => {
    await admin('user create', { ...account, id: 'ada', role: ['voter'] })
    const caller = await node.apps.access.provider!.authenticate((await admin('login', account)).token)
    return (name: string, input: object) => node.apps.call<any>(name, input, { caller })
  }
  const propose = async (user: typeof admin) => (await user('proposal create', { title: 'Freeze' })).id
  const before = await propose(await create())
  await admin('user remove', { name: 'ada' })
  const ada = await create()
  const vote = (id: string) => codeOf(ada('proposal vote', { id, choice: 'yes' }))
  expect(await vote(await propose(admin))).toBe('ballot-ineligible')
  expect(await codeOf(ada('proposal withdraw', { id: before }))).toBe('access-denied')
  await admin('voter remove', { name: 'ada' })
  await admin('voter add', { name: 'ada' })
  const after = await propose(ada)
  expect([await vote(before), await vote(after)]).toEqual(['ballot-ineligible', 'accepted'])
  expect(await admin('proposal recount', { id: after })).toMatchObject([{ isVerified: true }])
  expect(await codeOf(ada('proposal withdraw', { id: after }))).toBe('accepted')
})

test.each([true, false])(
  'gives a new service token nothing of its namesake (revoked: %s)',
  async (isRevoked) => {
    const { node } = await startGovernance()
    const admin = (name: string, input: object) => node.apps.call<any>(name, input)
    const create = async () => {
      const { id, token } = await admin('token create', { name: 'CI', role: ['voter'] })
      const caller = await node.apps.access.provider!.authenticate(token)
      return { id, call: (name: string, input: object) => node.apps.call<any>(name, input, { caller }) }
    }
    const propose = async ({ call }) => (await call('proposal create', { title: 'Freeze' })).id
    const vote = ({ call }, id) => codeOf(call('proposal vote', { id, choice: 'yes' }))
    const old = await create()
    await admin('voter add', { name: 'token:CI' })
    const before = await propose(old)
    expect(await vote(old, await propose(old))).toBe('accepted')
    if (isRevoked) await admin('token revoke', { id: old.id })
    const next = await create()
    expect(await vote(next, before)).toBe('ballot-ineligible')
    expect(await codeOf(next.call('proposal withdraw', { id: before }))).toBe('access-denied')
    await admin('voter remove', { name: 'token:CI' })
    await admin('voter add', { name: 'token:CI' })
    const after = await propose(next)
    expect([await vote(old, after), await vote(next, after)]).toEqual(['ballot-ineligible', 'accepted'])
    expect(await codeOf(next.call('proposal withdraw', { id: after }))).toBe('accepted')
  },
)
