// What the generated test leaves out: a seat's data, and a watch before the seat and during its grace period.
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { stripTypeScriptTypes } from 'node:module'
import { compileFunction } from 'node:vm'
import { defineApp, defineEntity, Fault, startService } from 'troupe'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { serveInProcess } from '../../../support/serve.ts'

const table = defineEntity('table', {
  state: () => ({}),
  connections: { data: z.object({ name: z.string() }).refine(async () => true) },
  view: () => 'cards',
  on: {
    connected() {},
    data: ({ connections }) => Array.from(connections.values(), ({ data }) => data),
    online: ({ connections }) => Array.from(connections.values(), ({ isOnline }) => isOnline),
  },
})
const app = defineApp({
  name: 'tables',
  entities: [table],
  auth: () => ({ authenticate: (id) => ({ id, kind: 'user', roles: [] }) }),
  access: { table: { role: 'user', presence: true, watch: true } },
})

test("a seat's data passes its schema, when it joins and at each update", async () => {
  await using service = await serveInProcess({ apps: [app] })
  const room = service.client('ada').entity('table', 'one')
  const data = () => service.node.entity(table, 'one').ask('data')
  const refused = room.presence({ name: 5 })
  await refused.caughtUp()
  expect(refused.state.error.code).toBe('payload-refused')
  const seat = room.presence({ name: 'Ada', isDealer: true })
  await seat.caughtUp()
  expect(await data()).toEqual([{ name: 'Ada' }])
  seat.update({ name: 'Countess' })
  seat.update({ name: 5 })
  await expect.poll(() => seat.state.error?.code).toBe('payload-refused')
  expect(await data()).toEqual([{ name: 'Countess' }])
})

test('a refused watch starts with its seat, and the seat counts during its grace period', async () => {
  await using service = await serveInProcess({ apps: [app] })
  const room = service.client('ada').entity('table', 'one')
  const watch = room.watch()
  await watch.caughtUp()
  expect(watch.state.error.code).toBe('access-denied')
  const seat = room.presence({ name: 'Ada' })
  await seat.caughtUp()
  // It does not wait for its next try.
  expect(watch.state.status).not.toBe('failed')
  await watch.caughtUp()
  expect(watch.state.value).toBe('cards')

  // A refused update loses the seat.
  seat.update({})
  await expect.poll(() => service.node.entity(table, 'one').ask('online')).toEqual([false])
  await watch.caughtUp()
  expect(watch.state).toMatchObject({ status: 'live', value: 'cards' })
})

test("a mount grants the operators' roles that it lists", async () => {
  await using service = await startService({
    apps: [app],
    temporary: true,
    threads: 0,
    http: { listen: '127.0.0.1:0' },
  })
  const mayCall = (operatorRoles, role, command) =>
    service
      .mount(createServer(), { path: '/t', operatorRoles, authenticate: () => ({ id: 'a', roles: [role] }) })
      .readerFor({})
      .call(command, {})
      .then(
        () => true,
        ({ code }) => code,
      )
  expect(await mayCall(['operate'], 'view', 'ls')).toBe(true)
  expect(await mayCall(['operate'], 'admin', 'ls')).toBe('access-denied')
  expect(await mayCall(undefined, 'view', 'ls')).toBe('access-denied')
  expect(() => mayCall(['clerk'], 'view', 'ls')).toThrow('mount.operatorRoles')
})

test("a member who is removed from the manual's private room loses the seat and the view", async () => {
  const page = readFileSync(new URL('../../../../docs/build/rooms.md', import.meta.url), 'utf8')
  const [, example] = /## A private room.*?```ts\n(.*?)```/s.exec(page)
  const body = stripTypeScriptTypes(example)
    .replaceAll(/^import .*/gm, '')
    .replace('export const app =', 'return')
  const imports = { defineApp, defineEntity, Fault, z }
  const clubs = compileFunction(body, Object.keys(imports))(...Object.values(imports))
  await using service = await serveInProcess({ apps: [app, clubs] })
  const [ada, bob] = ['ada', 'bob'].map((user) => service.client(user).entity('club', 'one'))
  await ada.ask('create', ['bob'])
  const seat = bob.presence()
  await seat.caughtUp()
  await expect(bob.ask('remove', 'ada')).rejects.toMatchObject({ code: 'club-denied' })
  await ada.ask('remove', 'bob')
  await expect.poll(() => seat.state.error?.code).toBe('connection-closed')
  await expect(bob.ask('say', 'hello')).rejects.toMatchObject({ code: 'access-denied' })
  const watch = bob.watch()
  await expect.poll(() => watch.state.error?.code).toBe('access-denied')
  const again = bob.presence()
  await again.caughtUp()
  expect(again.state.error.code).toBe('club-denied')
})
