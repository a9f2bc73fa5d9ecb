// A second message of `creates` does not overwrite the first.
import { expect, test } from 'vitest'
import { defineEntity, defineWorkflow } from 'troupe'
import { startTestNode } from 'troupe/testing'
import { historyEvents } from '../../../node/features/workflows/history/history.ts'
import { localRef } from '../../../runtime/messaging/ref.ts'

const exists = { code: 'entity-exists' }
const team = defineEntity('team', {
  state: () => ({ owner: '' }),
  creates: ['found', 'take'],
  recreates: ['take'],
  on: {
    found: ({ state }, owner: string) => (state.owner = owner),
    take: ({ state }, owner: string) => (state.owner = owner),
    owner: ({ state }) => state.owner,
    close: (self) => self.forget(),
  },
})
const sender = defineEntity('sender', {
  state: () => ({}),
  on: {
    send: (self, owner: string) => self.entity(team, 'a').tell('found', owner, { reliable: true }),
    sendUnmarked: (self, owner: string) =>
      localRef(self.ref).runningCell!.extras.durable!.outbox.send('team/a', 'found', owner),
  },
})

test('asks, transactions, reliable messages and runs are refused, and a retry gets the first reply', async () => {
  await using node = await startTestNode()
  const ref = node.entity(team, 'a')
  for (let attempt = 0; attempt < 2; attempt++)
    expect(await ref.ask('found', 'ada', { idempotencyKey: 'first' })).toBe('ada')
  await expect(ref.ask('found', 'bob')).rejects.toMatchObject(exists)
  await expect(node.transact([ref], (one) => one.ask('found', 'bob'))).rejects.toMatchObject(exists)
  const run = node.entity(
    defineWorkflow('founding', (flow) => flow.ask(team, 'a', 'found', 'bob')),
    'one',
  )
  await Promise.all([run.ask('start'), node.entity(sender, 's').ask('send', 'bob')])
  await node.advance(1_000)
  expect([await run.ask('status'), await ref.ask('owner')]).toMatchObject([{ fault: exists }, 'ada'])
  expect(await ref.ask('take', 'eve')).toBe('eve')
  await ref.ask('close')
  expect(await ref.ask('found', 'bob')).toBe('bob')
})

test('a stored message without the mark reaches the handler', async () => {
  await using node = await startTestNode()
  await node.entity(team, 'a').ask('found', 'ada')
  await node.entity(sender, 's').ask('sendUnmarked', 'bob')
  await node.advance(1_000)
  expect(await node.entity(team, 'a').ask('owner')).toBe('bob')
})

test('so do the asks and transactions of a run that was stored without the mark', async ({
  onTestFinished,
}) => {
  const { started } = historyEvents
  onTestFinished(() => void Object.assign(historyEvents, { started }))
  Object.assign(historyEvents, {
    started: (history, event) => started(history, { ...event, createsOnce: undefined }),
  })
  const founding = defineWorkflow('founding', async (flow) => [
    await flow.ask(team, 'a', 'found', 'bob'),
    await flow.transact('again', [[team, 'a']], (one) => one.ask('found', 'eve')),
  ])
  await using node = await startTestNode()
  await node.entity(team, 'a').ask('found', 'ada')
  await node.entity(founding, 'one').ask('start')
  expect(await node.workflowResult(node.entity(founding, 'one'))).toEqual(['bob', 'eve'])
})
