// A signal without an id takes effect once, however often its command runs for one call.
import { expect, test } from 'vitest'
import { defineApp, defineCommand, defineWorkflow } from 'troupe'
import { startTestNode } from 'troupe/testing'

const approval = defineWorkflow('approval', async (flow) => [
  await flow.waitFor('vote'),
  await flow.waitFor('vote'),
])
const vote = (name: string, payloads: string[]) =>
  defineCommand({
    name,
    summary: 'Vote.',
    role: 'user',
    parameters: {},
    async run(_, { node }) {
      for (const payload of payloads)
        await node.entity(approval, 'a').ask('signal', { name: 'vote', payload })
    },
  })
const app = defineApp({
  name: 'approvals',
  entities: [approval],
  commands: [vote('once', ['yes']), vote('twice', ['yes', 'yes'])],
})

async function open() {
  const node = await startTestNode({ apps: [app] })
  const run = node.entity(approval, 'a')
  await run.ask('start')
  const call = (name: string, idempotencyKey: string) => (node.apps as any).call(name, {}, { idempotencyKey })
  return { run, call, [Symbol.asyncDispose]: () => node[Symbol.asyncDispose]() }
}

test('a repeated call is one vote, also after that vote has ended the run', async () => {
  await using opened = await open()
  const { run, call } = opened
  for (const key of ['first', 'first']) await call('once', key)
  expect((await run.ask('status')).status).toBe('running')
  for (const key of ['second', 'second']) await call('once', key)
  expect(await run.ask('status')).toMatchObject({ status: 'completed', result: ['yes', 'yes'] })
  await expect(call('once', 'third')).rejects.toMatchObject({ code: 'workflow-ended' })
})

test('two equal signals of one call are two votes', async () => {
  await using opened = await open()
  await opened.call('twice', 'key')
  expect(await opened.run.ask('status')).toMatchObject({ status: 'completed', result: ['yes', 'yes'] })
})
