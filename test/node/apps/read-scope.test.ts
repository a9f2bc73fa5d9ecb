// An app that forgets its caller, or a schema, leaks nothing.
import { expect, test } from 'vitest'
import { defineApp, defineCommand, defineEntity, defineRead, param } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { z } from 'zod'
import { closedByDefault } from '../../../node/apps/closed-check.ts'

const patient = defineEntity('patient', {
  state: () => ({ clinic: '' }),
  index: (state) => state,
  columns: {},
  on: { ping: ({ state }) => void (state.clinic = 'a') },
})

const uses = {
  query: (context) => context.query(patient),
  get: (context) => context.get(patient, 'a'),
  sql: (context) => context.sql`select count(*) from patient`,
}
const byQuery = { role: 'user', query: ({ caller }) => ({ clinic: caller.id }) }
const byKey = { role: 'user', messages: ['ping'], allows: ({ caller, key }) => key === caller.id }

test.each([
  ['user', [byQuery], true],
  ['public', [byKey], true],
  ['staff', [{ ...byQuery, role: 'staff' }], true],
  ['public', [byKey, { role: 'user', query: true }], true],
  ['user', [byKey, { role: 'user', query: true }], false],
  ['staff', [byQuery], false],
  ['user', [{ role: 'user', messages: ['ping'] }], false],
])('a read for %s under the rules %j is refused: %s', async (role, rules, isRefused) => {
  const commands = Object.entries(uses).flatMap(([name, use]) => [
    defineRead({ name: `${name} forgetful`, role, run: async (_, context) => void (await use(context)) }),
    defineRead({
      name: `${name} declared`,
      role,
      isForEverybody: true,
      run: async (_, context) => void (await use(context)),
    }),
    defineRead({
      name: `${name} filtering`,
      role,
      run: async (_, context) => (await use(context), [].filter((id) => id === context.caller.id)),
    }),
    defineRead({
      name: `${name} careful`,
      role,
      run: async (_, context) => (await use(context), context.caller.id),
    }),
  ])
  const app = defineApp({
    name: 'clinic',
    entities: [patient],
    roles: { staff: { summary: 'staff' } },
    commands,
    access: { patient: rules },
  } as any)
  await using node = await startTestNode({ apps: [app] })
  for (const { name } of commands) {
    const code = await (node.apps as any).call(name, {}).then(
      () => 'ok',
      (fault) => fault.code,
    )
    expect([name, code]).toEqual([name, isRefused && name.endsWith('forgetful') ? 'read-unscoped' : 'ok'])
  }
})

test('a wrapper that spreads the context does not count as looking at the caller', async () => {
  const wrapped = (name, run) =>
    defineRead({ name, role: 'user', run: (input, context) => run(input, { ...context }) })
  const commands = [
    wrapped('forgetful', async (_, { query }) => (await query(patient)).rows),
    wrapped('careful', async (_, { query, caller }) =>
      (await query(patient)).rows.filter(({ key }) => key === caller.id),
    ),
  ]
  await using node = await startTestNode({
    apps: [defineApp({ name: 'clinic', entities: [patient], commands, access: { patient: byQuery } } as any)],
  })
  expect(await node.apps.call('careful')).toEqual([])
  await node.entity(patient, 'a').ask('ping')
  expect(await node.apps.call('careful')).toEqual([])
  await expect(node.apps.call('forgetful')).rejects.toMatchObject({ code: 'read-unscoped' })
})

test('the check of a release lists only the reads that do not mention the caller', () => {
  const commands = [
    defineRead({ name: 'forgetful', role: 'user', run: (_, { query }) => query(patient) }),
    defineRead({ name: 'careful', role: 'user', run: (_, { caller }) => caller.id }),
    defineRead({ name: 'filtering', role: 'user', run: (_, context) => context.caller.id }),
  ]
  const app = defineApp({
    name: 'clinic',
    entities: [patient],
    commands,
    access: { patient: byQuery },
  } as any)
  expect([...closedByDefault(app, [app])].map(({ problem }) => problem.split(': ')[1])).toEqual([
    '"forgetful"',
  ])
})

test("a read's result goes through its schema", async () => {
  const read = defineRead({
    name: 'one',
    role: 'user',
    result: z.object({ a: z.number() }),
    run: () => ({ a: 1, secret: 2 }),
  })
  await using node = await startTestNode({ apps: [defineApp({ name: 'a', commands: [read] })] })
  expect(await node.apps.call('one', {})).toEqual({ a: 1 })
})

test.each([
  ['user', undefined, false],
  ['public', undefined, false],
  ['user', z.number(), true],
  ['operate', undefined, true],
])('a JSON parameter for %s with the schema %# lets the app start', async (role, schema, starts) => {
  const parameters = { amount: param.json('the amount', schema) }
  const commands = [defineCommand({ name: 'deposit', summary: 'Deposit.', role, parameters, run() {} })]
  const outcome = await startTestNode({ apps: [defineApp({ name: 'bank', commands })] }).then(
    (node) => node[Symbol.asyncDispose]().then(() => 'started'),
    (fault) => fault.code,
  )
  expect(outcome).toBe(starts ? 'started' : 'app-invalid')
})
