// Users, tokens, policies and the vault on one node with a real journal.
import { mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineActor, defineApp, defineCommand, defineEntity, param, startNode } from 'troupe'
import { app, authorizeProject, clusterKey, identity, vault } from 'troupe/identity'
import { expect, onTestFinished, test, vi } from 'vitest'

vi.setConfig({ testTimeout: 60_000 })
const password = 'correct horse'
const codeOf = (promise) =>
  promise.then(
    () => 'ok',
    (error) => error.code ?? error,
  )

const wiki = defineApp({
  name: 'wiki',
  roles: { reader: { summary: 'reads' }, editor: { summary: 'edits', includes: ['reader'] } },
  commands: [
    defineCommand({ name: 'edit', summary: 'Edit.', role: 'editor', run: () => true }),
    defineCommand({
      name: 'read',
      summary: 'Read.',
      role: 'user',
      parameters: { project: param.text('project') },
      run: ({ project }, { node, caller }) =>
        authorizeProject(node, caller, { action: 'read', role: 'reader', project }),
    }),
  ],
})

async function start(config = {}, data = mkdtempSync(join(tmpdir(), 'troupe-identity-'))) {
  const node = await startNode({ name: 'one', apps: [app, wiki], data, config: { identity: config } })
  onTestFinished(async () => {
    await node.stop()
    rmSync(data, { recursive: true, force: true })
  })
  const as = (token) => async (name, input) => {
    const caller = (await node.apps.access.provider.authenticate(token)) ?? {
      id: 'anonymous',
      kind: 'anonymous',
      roles: [],
    }
    return node.apps.call(name, input, { caller })
  }
  const admin = (name, input) => node.apps.call(name, input)
  const user = async (name, ...role) => {
    await admin('user create', { name, password, role })
    const { token } = await admin('login', { name, password })
    return Object.assign(as(token), { token })
  }
  return { node, data, as, admin, user }
}

test.each([
  ['user revoke', { name: 'ada', role: 'editor' }, 'access-denied'],
  ['user ban', { name: 'ada' }, 'auth-required'],
  ['user remove', { name: 'ada' }, 'auth-required'],
  ['user password', { name: 'ada', password: 'another one' }, 'auth-required'],
])('%s affects existing logins and API tokens', async (command, input, code) => {
  const { admin, user, as } = await start()
  const ada = await user('Ada', 'editor')
  const script = as((await ada('token create', { name: 'ci', role: ['editor'] })).token)
  expect([await ada('edit'), await script('edit')]).toEqual([true, true])
  await admin(command, input)
  expect([await codeOf(ada('edit')), await codeOf(script('edit'))]).toEqual([code, code])
})

test('refuses altered, expired and revoked tokens, and tokens with more roles than their owner', async () => {
  const { user, as, admin } = await start()
  const [ada, bob] = [await user('ada', 'editor'), await user('bob')]
  const unsigned = `${Buffer.from('{"alg":"none"}').toString('base64url')}.${ada.token.split('.')[1]}.`
  for (const token of ['', unsigned, `${ada.token}x`])
    expect(await codeOf(as(token)('edit'))).toBe('auth-required')
  expect(await codeOf(ada('token create', { name: 'x', role: ['admin'] }))).toBe('access-denied')
  expect(await codeOf(ada('token create', { name: 'x', service: true }))).toBe('access-denied')
  const { id, token } = await ada('token create', { name: 'x', role: ['reader'], expires: 3_600_000 })
  expect(await codeOf(as(token)('token create', { name: 'wider' }))).toBe('access-denied')
  expect(await codeOf(bob('token revoke', { id }))).toBe('token-unknown')

  await admin('user ban', { name: 'ada', reason: 'spam', duration: 3_600_000 })
  await expect(admin('login', { name: 'ada', password })).rejects.toThrow('banned: spam')
  vi.setSystemTime(Date.now() + 2 * 3_600_000)
  onTestFinished(() => void vi.useRealTimers())
  expect(await codeOf(as(token)('token list'))).toBe('auth-required')
  await ada('logout')
  expect(await codeOf(ada('edit'))).toBe('auth-required')
})

test('validates registrations and throttles wrong passwords', async () => {
  expect(await codeOf((await start()).as('')('register', { name: 'a', password }))).toBe(
    'registration-denied',
  )
  const { as, admin } = await start({ registration: ['reader'], ids: 'names' })
  const register = (name) => codeOf(as('')('register', { name, password }))
  expect(await Promise.all(['Zoë', 'ZOE\u0308', 'constructor'].map(register))).toEqual([
    'ok',
    'user-exists',
    'ok',
  ])
  for (const name of ['Admin', 'token:ci', '<b>', 'a\u3164'])
    expect(await register(name)).toBe('name-invalid')
  await admin('user remove', { name: 'constructor' })
  expect(await register('constructor')).toBe('user-exists')
  expect(await admin('user list')).toMatchObject([{ name: 'Zoë', roles: ['reader'] }])
  expect(await codeOf(admin('user grant', { name: 'zoë', role: 'edtor' }))).toBe('role-invalid')
  const guesses = Array.from({ length: 11 }, () =>
    codeOf(as('')('login', { name: 'zoë', password: 'wrong' })),
  )
  expect((await Promise.all(guesses)).slice(9)).toEqual(['credentials-invalid', 'login-limited'])
})

test('restores a removed id only on request and once no policy mentions it, and counts its users', async () => {
  const { node, admin } = await start({ ids: 'names' })
  const create = () => codeOf(admin('user create', { name: 'ada', id: 'ada', password }))
  await create()
  await admin('policy set', { name: 'hers', policy: 'permit (principal == User::"ada", action, resource);' })
  await admin('user remove', { name: 'ADA' })
  expect(identity(node).nameStatus('Ada')).toEqual({ generation: 1, isRemoved: true })
  expect(await codeOf(admin('user create', { name: 'ada', password }))).toBe('user-exists')
  expect(await create()).toBe('name-invalid')
  await admin('policy remove', { name: 'hers' })
  expect(await create()).toBe('ok')
  expect(identity(node).nameStatus('ada')).toEqual({ generation: 1, isRemoved: false })
  await admin('user remove', { name: 'ada' })
  expect(identity(node).nameStatus('ada').generation).toBe(2)
})

test('refuses a policy that can never match, and warns of unknown users and commands', async () => {
  const { admin } = await start()
  await admin('user create', { name: 'bob', password })
  const set = (scope, condition = 'true') =>
    admin('policy set', { name: 'p', policy: `forbid (${scope}, resource) when { ${condition} };` })
  await expect(set('principal == User::"Bob", action')).rejects.toThrow('as "bob"')
  await expect(set('principal, action', 'principal in [User::"BOB"]')).rejects.toThrow('as "bob"')
  await expect(set('principal == user::"bob", action')).rejects.toThrow('no type "user"')
  await expect(set('principal is Person, action')).rejects.toThrow('no type "Person"')
  await expect(set('principal in Role::"editr", action')).rejects.toThrow('no role "editr"')
  expect(await set('principal == User::"bob", action in [Action::"kill", Action::"user ban"]')).toEqual({
    stored: 'p',
  })
  expect(await set('principal == User::"Eve", action == Action::"kil"')).toEqual({
    stored: 'p',
    warnings: ['There is no user "Eve".', 'There is no command "kil".'],
  })
  await expect(admin('user create', { name: 'eve', password })).rejects.toThrow('spells "eve" as "Eve"')
})

test('confines a project role to its project', async () => {
  const ada = await (await start()).user('ada', 'editor@docs', 'admin@blog')
  const requests = [...['docs', 'blog', 'hr'].map((project) => ada('read', { project })), ada('edit')]
  expect(await Promise.all(requests.map(codeOf))).toEqual(['ok', 'ok', 'access-denied', 'access-denied'])
})

test('applies policies, fails closed and never locks administrators out of them', async () => {
  const { user } = await start()
  const [root, ada, bob] = [await user('root', 'admin'), await user('ada', 'editor'), await user('bob')]
  const set = (policy) => root('policy set', { name: 'p', policy })
  const results = () => Promise.all([ada('edit'), bob('edit')].map(codeOf))
  await set(
    '\ufeffpermit (principal, action == Action::"edit", resource);\r\nforbid (principal in Role::"reader", action, resource);',
  )
  expect(await results()).toEqual(['access-denied', 'ok'])
  expect(await root('policy check', { user: 'ada', action: 'edit' })).toMatchObject({ reasons: ['p#2'] })
  await expect(set('\npermit (principal action);')).rejects.toThrow('line 2')
  const forbid = (condition) => set(`forbid (principal, action, resource) when { ${condition} };`)
  await expect(forbid('('.repeat(5_000))).rejects.toThrow('operators')
  await forbid(`${'('.repeat(11)}${'false || '.repeat(72)}false${')'.repeat(11)}`)
  expect(await results()).toEqual(['ok', 'access-denied'])
  await forbid('resource.typo == 1')
  expect(await results()).toEqual(['access-denied', 'access-denied'])
  await root('policy remove', { name: 'p' })
  expect(await results()).toEqual(['ok', 'access-denied'])
})

test('refuses unsigned writes, and operators who address the store', async () => {
  const { node, user } = await start()
  const operator = await user('ada', 'operate')
  expect(await codeOf(operator('kill', { actor: 'identity/store' }))).toBe('access-denied')
  expect(await codeOf(node.apps.call('ask', { actor: 'identity/store', message: 'write' }))).toBe(
    'message-forbidden',
  )
})

test('keeps secrets out of files and audit events, and recovers them with the key', async () => {
  const { node, data, admin, user } = await start()
  const events = []
  node.apps.access.onAudit((event) => events.push(event))
  const { token } = await user('ada', 'editor')
  await admin('secret set', { name: 'db', file: 'swordfish\r\n' })
  const keyId = clusterKey(node).id
  await node.stop()
  const files = readdirSync(data, { recursive: true, withFileTypes: true }).filter((file) => file.isFile())
  const contents = files.map((file) => readFileSync(join(file.parentPath, file.name), 'latin1'))
  expect(events.map(({ action }) => action)).toEqual(['user create', 'login', 'secret set'])
  expect(/swordfish|argon2|correct horse/.test(contents.join() + JSON.stringify(events))).toBe(false)

  const keyFile = join(data, 'apps/identity/cluster.key')
  const key = readFileSync(keyFile, 'utf8')
  rmSync(keyFile)
  const locked = await start({}, data)
  await expect(vault(locked.node).get('db')).rejects.toMatchObject({
    code: 'key-unavailable',
    hint: expect.stringContaining(keyId),
  })
  await locked.node.stop()

  const restored = await start({ key }, data)
  const reader = await restored.node.spawn(
    defineActor('reader', { on: { get: (self, name) => vault(self).get(name) } }),
  )
  expect([await reader.ask('get', 'db'), await restored.as(token)('edit')]).toEqual(['swordfish', true])
  expect(await codeOf(reader.ask('get', 'other'))).toBe('secret-missing')
  await restored.node.stop()
  expect(await identity((await start({ discard: keyId }, data)).node).users()).toEqual([])
})

test('a new service gives opaque ids, which outlast a rename and never pass to another user', async () => {
  const { node, admin, as } = await start()
  const audited: unknown[] = []
  node.apps.access.onAudit((event) => audited.push(event))
  const logIn = async (name) => as((await admin('login', { name, password })).token)
  const { id } = await admin('user create', { name: 'ada@example.com', password, role: ['editor'] })
  expect(id).toMatch(/^u-[\da-f]{24}$/)
  const ada = await logIn('ADA@example.com')
  await admin('policy set', {
    name: 'p',
    policy: 'forbid (principal == User::"ada@example.com", action == Action::"edit", resource);',
  })
  expect(await codeOf(ada('edit'))).toBe('access-denied')
  await admin('user rename', { name: 'ada@example.com', to: 'lin@example.com' })
  expect(await identity(node).user('lin@example.com')).toMatchObject({ id, name: 'lin@example.com' })
  expect(await codeOf(ada('edit'))).toBe('access-denied')
  for (const name of ['ada@example.com', id]) expect(await codeOf(logIn(name))).toBe('credentials-invalid')
  await ada('password change', { current: password, password })
  await admin('user remove', { name: 'lin@example.com' })
  for (const name of ['ada@example.com', 'lin@example.com']) {
    expect((await admin('user create', { name, password, role: ['editor'] })).id).not.toBe(id)
    expect(await (await logIn(name))('edit')).toBe(true)
  }
  expect(await codeOf(admin('user create', { name: id, password }))).toBe('name-invalid')
  expect(await admin('user create', { name: 'back', id, password })).toMatchObject({ id })
  const aboutUsers = audited.filter(({ action }: any) => !action.startsWith('policy'))
  expect(JSON.stringify(aboutUsers)).not.toContain('example.com')
  expect(aboutUsers).toContainEqual(
    expect.objectContaining({ action: 'user remove', details: { input: { name: id } } }),
  )
})

test('a service that has data keeps names as ids until it is switched, and the choice is stored', async () => {
  const data = mkdtempSync(join(tmpdir(), 'troupe-identity-'))
  const note = defineEntity('note', { state: () => ({ n: 0 }), on: { add: ({ state }) => ++state.n } })
  const earlier = await startNode({ name: 'one', data })
  await earlier.entity(note, 'ada').ask('add')
  await earlier.stop()
  const idOf = async (name, config) => {
    const { node, admin } = await start(config, data)
    const { id } = await admin('user create', { name, password })
    const [keyId, warnings] = [clusterKey(node).id, await node.apps.access.provider.warnings()]
    await node.stop()
    return { id, keyId, warnings }
  }
  expect(await idOf('ada@example.com', {})).toMatchObject({ id: 'ada@example.com', warnings: [{}] })
  const { id, keyId } = await idOf('bob', { ids: 'opaque' })
  expect(id).toMatch(/^u-/)
  rmSync(join(data, 'apps/identity/cluster.key'))
  expect(await idOf('cy', { discard: keyId })).toMatchObject({
    id: expect.stringMatching(/^u-/),
    warnings: [],
  })
})

test('refuses a name that looks like a taken or reserved one', async () => {
  const { admin } = await start()
  const create = (name) => codeOf(admin('user create', { name, password }))
  for (const name of ['paula', 'coco', 'иван', 'lan']) expect(await create(name)).toBe('ok')
  for (const name of ['p\u0430ula', '\u0441\u043e\u0441\u043e', 'Ian'])
    expect(await create(name)).toBe('user-exists')
  expect(await create('\u0430dmin')).toBe('name-invalid')
  expect(await codeOf(admin('user rename', { name: 'coco', to: 'p\u0430ula' }))).toBe('user-exists')
})
