// An app whose declarations about tenants cannot hold does not start.
import { defineApp, defineCommand, defineCron, defineEntity, param } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { expect, test } from 'vitest'
import { crossings } from '../../../../node/apps/tenants/tenant-check.ts'

const entity = (name) => defineEntity(name, { state: () => ({}), on: { read() {} } })
const [org, note, person] = ['org', 'note', 'person'].map(entity)
const nightly = defineCron('nightly', { run() {} })
const tenants = { entity: org, roles: { agent: {} }, roleOf: () => undefined }
const entities = [org, note, { definition: person, tenant: 'none' }]
const command = (spec) => ({
  commands: [defineCommand({ name: 'do', summary: 'Do.', role: 'agent', run() {}, ...spec })],
})
const appWith = (spec) => defineApp({ name: 'desk', tenants, entities, ...spec })

test.each([
  [{ access: { note: { role: 'user', messages: ['read'] } } }, 'to the global role "user"'],
  [{ expose: [{ role: 'user', path: 'note/*', messages: ['read'] }] }, 'to the global role "user"'],
  [{ topics: [{ role: 'public', topic: 'note/**' }] }, 'to the global role "public"'],
  [{ access: { person: { role: 'agent', messages: ['read'] } } }, 'that path belongs to none'],
  [{ access: { note: { role: 'user', tenant: 'all', messages: ['read'] } } }, 'has no valid "tenant"'],
  [{ entities: [org, { definition: note, tenant: 'shared' }] }, 'has no valid "tenant"'],
  [{ entities: [note] }, "cannot be the tenants' entity"],
  [{ tenants: { ...tenants, roles: { admin: {} } } }, 'is also a global role'],
  [{ roles: { agent: { summary: 'x' } } }, 'is also a global role'],
  [{ tenants: { ...tenants, roles: { agent: { includes: ['operate'] } } } }, 'not one of their roles'],
  [{ tenants: { ...tenants, roleOf: undefined } }, '"tenants" is not valid'],
  [{ tenants: undefined }, 'no app has "tenants"'],
  [command({ tenant: 'all' }), 'has both'],
  [command({ parameters: { tenant: param.text('x') } }), 'which Troupe adds'],
  [command({ role: 'user', http: { method: 'GET', path: '/:tenant' } }), 'is not a parameter'],
  [
    { entities: [org, nightly], schedules: [{ definition: nightly, key: 'x', pattern: '0 0 * * *' }] },
    'which belongs to tenants',
  ],
])('%#: refuses an app', async (spec, problem) => {
  await expect(Promise.try(() => startTestNode({ apps: [appWith(spec)] }))).rejects.toMatchObject({
    code: 'app-invalid',
    message: expect.stringContaining(problem),
  })
})

test('a second app and an unlisted type reach no tenant, and share nothing between tenants', async () => {
  const unlisted = entity('unlisted')
  const reading = (name, role) =>
    defineCommand({
      name,
      summary: 'Read.',
      role,
      parameters: { path: param.text('path') },
      run: ({ path }, { node }) => node.lookup(path).ask('read'),
    })
  const apps = [
    appWith({ commands: [reading('own', 'agent')] }),
    defineApp({ name: 'other', commands: [reading('other', 'user')] }),
  ]
  await using node = await startTestNode({ apps })
  node.entities(unlisted)
  for (const path of ['note/bolt', 'unlisted/settings'])
    for (const call of [node.apps.call('other', { path }), node.apps.call('own', { tenant: 'acme', path })])
      await expect(call).rejects.toMatchObject({ code: 'tenant-denied' })
})

test('the check of a release lists each exception', () => {
  const app = appWith({
    ...command({ role: 'user', tenant: 'all' }),
    access: { note: { role: 'user', tenant: 'any' } },
  })
  expect(Array.from(crossings(app), ({ problem }) => problem)).toEqual([
    `tenant: 'all' is on the command "do"`,
    `tenant: 'any' is on a rule for "note"`,
    `tenant: 'none' is on the type "person"`,
  ])
})
