// The rules with which an app does not start, and what `troupe check` says of them.
import { defineActor, defineApp, defineEntity, definePool, defineWorkflow } from 'troupe'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { checkRelease } from '../../../../node/apps/release-check/check-release.ts'
import { Definitions } from '../../../../node/platform/modules/definitions.ts'
import { SystemClock } from '../../../../node/platform/system/system-clock.ts'
import { serveInProcess } from '../../../support/serve.ts'

const account = defineEntity('account', {
  state: () => ({ owner: '' }),
  index: (state) => state,
  accepts: { rename: z.string() },
  on: { deposit: (_, amount) => amount, 'pay-out': (_, amount) => amount, rename: (_, to) => to, close() {} },
})
const order = defineWorkflow('order', (flow, item) => flow.waitFor(item))
const auth = () => ({ authenticate: (id) => ({ id, kind: 'user', roles: id === 'op' ? ['operate'] : [] }) })
const appWith = (spec) => defineApp({ name: 'shop', entities: [account, order], auth, ...spec })
const loose = appWith({
  access: {
    account: [
      { role: 'user', messages: ['deposit', 'pay-out', 'rename', 'close'] },
      { role: 'user', query: ({ caller }) => ({ owner: caller.id }) },
    ],
  },
  expose: [
    { path: 'order/*', role: 'user', messages: ['start', 'signal'] },
    { query: 'account', role: 'public', where: () => ({ owner: '' }) },
  ],
})
const edits = [
  `Add to "account": accepts: { deposit: SCHEMA, 'pay-out': SCHEMA }.`,
  'Keep one rule with a "query" function',
  'Add to "order": accepts: { start: SCHEMA }.',
  "signals: ['NAME']",
]

test('one error names every loose rule, with its edit', async () => {
  const fault = await serveInProcess({ apps: [loose] }).catch((error) => error)
  expect(fault.code).toBe('app-invalid')
  for (const edit of edits) expect(fault.hint).toContain(edit)
})

test('the check of a release names them too', async () => {
  const definitions = new Definitions()
  await definitions.addApp(loose)
  const findings = await checkRelease(definitions, [], { clock: new SystemClock() })
  expect(findings).toMatchObject(
    edits.map((edit) => ({ level: 'failure', text: expect.stringContaining(edit) })),
  )
})

test('a rule whose actors are not known at the start is applied at each request', async () => {
  const app = appWith({ expose: [{ path: '**', role: 'user', messages: ['deposit', 'signal'] }] })
  await using service = await serveInProcess({ apps: [app] })
  const codeOf = (user, path, message, payload) =>
    service
      .client(user)
      .actor(path)
      .ask(message, payload)
      .catch(({ code }) => code)
  expect(await codeOf('ada', 'account/a', 'deposit', 5)).toBe('payload-refused')
  expect(await codeOf('op', 'account/a', 'deposit', 5)).toBe(5)
  expect(await codeOf('ada', 'order/a', 'signal', { name: 'paid' })).toBe('access-denied')
})

test("a pool needs schemas only for its worker's payloads", async () => {
  const worker = defineActor('worker', { on: { ready: () => true, square: (_, n) => n * n } })
  const singletons = { workers: definePool('workers', { worker, size: 1 }) }
  const serve = (messages) =>
    serveInProcess({ apps: [appWith({ singletons, expose: [{ path: 'workers', role: 'user', messages }] })] })
  await expect(serve(['square'])).rejects.toMatchObject({ code: 'app-invalid' })
  await using service = await serve(['ready'])
  expect(await service.client('ada').actor('workers').ask('ready')).toBe(true)
})

test('a rule with presence cannot open every row of a room that admits by its handler', async () => {
  const club = defineEntity('club', {
    state: () => ({ members: [] }),
    index: (state) => state,
    connections: {},
    on: { connected() {} },
  })
  const serve = (...rules) =>
    serveInProcess({ apps: [appWith({ entities: [club], access: { club: rules } })] })
  const seated = { role: 'user', presence: true }
  await expect(serve({ ...seated, query: true })).rejects.toMatchObject({
    code: 'app-invalid',
    hint: expect.stringContaining('a rule of its own'),
  })
  for (const rules of [
    [seated, { role: 'user', query: true }],
    [{ ...seated, query: ({ caller }) => ({ members: { contains: caller.id } }) }],
  ]) {
    await using service = await serve(...rules)
    expect((await service.client('ada').query('club', {})).rows).toEqual([])
  }
})

test.each([
  { access: { account: { role: 'user', messages: ['close'], allows: undefined } } },
  { expose: [{ path: 'account/*', role: 'user', messages: ['close'], allows: undefined }] },
  { topics: [{ topic: 'news', role: 'user', allows: undefined }] },
])('an undefined allows is refused: %j', (spec) => {
  expect(() => appWith(spec)).toThrow('no valid "allows"')
})

test('a refusal names the key that a rule lacks', async () => {
  const app = appWith({ access: { order: { role: 'user', signals: ['cancelled'] } } })
  await using service = await serveInProcess({ apps: [app] })
  const client = service.client('ada')
  await expect(client.query('account', {})).rejects.toThrow('queries of "account"; a rule must have "query"')
  await expect(client.entity('account', 'a').ask('close')).rejects.toThrow(/"close".*"messages"/)
  await expect(client.entity('order', 'a').ask('signal', { name: 'paid' })).rejects.toThrow(
    /"paid".*"signals"/,
  )
})

test('a rule that checks rows must select them first', async () => {
  const note = defineEntity('note', { state: () => ({ owner: '' }), index: (state) => state, on: {} })
  const access = { note: { role: 'user', query: true, allows: () => true } }
  await expect(serveInProcess({ apps: [appWith({ entities: [note], access })] })).rejects.toMatchObject({
    code: 'app-invalid',
    hint: expect.stringContaining('selects the rows of the caller'),
  })
})
