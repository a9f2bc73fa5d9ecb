// Errors that input causes, in a workflow and in a reliable message.
import { expect, test } from 'vitest'
import { defineEntity, defineWorkflow } from 'troupe'
import { startTestNode } from 'troupe/testing'

const profile = defineEntity('bad-input-profile', {
  state: () => ({ sites: [] }),
  on: {
    add: ({ state }, text) => state.sites.push(new URL(text).host),
    forward: (self, text) => self.entity(profile, 'bob').tell('add', text, { reliable: true }),
    sites: ({ state }) => state.sites,
  },
})
const bodies = {
  ask: (flow) => flow.ask(profile, 'ada', 'add', 'no address'),
  step: (flow) => flow.step('decode', () => decodeURIComponent('%'), { retry: { attemptsMax: 1 } }),
  sleep: (flow) => flow.sleep('until yesterday', -1),
}
const job = defineWorkflow('bad-input-job', async (flow, situation) => {
  const outcome = await Promise.try(bodies[situation], flow).then(
    () => 'passed',
    ({ code }) => code,
  )
  await flow.waitFor('end')
  return outcome
})

test.each([
  ['ask', 'paused'],
  ['step', 'paused'],
  ['sleep', 'passed'],
])('bad input in a %s gives %s', async (situation, expected) => {
  await using node = await startTestNode()
  const run = node.entity(job, 'one')
  await run.ask('start', situation)
  await run.ask('signal', { name: 'end' })
  await node.advance(1_000)
  const { result, status } = await run.ask('status')
  expect(result ?? status).toBe(expected)
})

test('bad input in a reliable message blocks its sender', async () => {
  await using node = await startTestNode()
  for (const text of ['no address', 'https://a.test']) await node.entity(profile, 'ada').ask('forward', text)
  await node.advance(60_000)
  expect(await node.entity(profile, 'bob').ask('sites')).toEqual([])
})

test('the events of an entity that has none are refused', async () => {
  await using node = await startTestNode()
  const events = Array.fromAsync(node.events({ definition: profile })).catch(({ code }) => code)
  expect(await events).toEqual('filter-invalid')
})
