// The mail of a cancelled handoff must not reach its entity in a later one, after newer messages.
import { startNode } from 'troupe'
import { expect, onTestFinished, test } from 'vitest'
import { HandoffMail } from '../../../../node/handoff/handoff-mail.ts'

const [sender, recipient] = [1, 2]
const entity = 'list/a'

async function openMail() {
  const node = await startNode()
  onTestFinished(() => node.stop())
  const mail = new HandoffMail({ runtime: node.runtime, thread: 0 })
  return {
    receive: (name, { epoch, knownEpoch }) =>
      mail.receive(-sender, { entity, to: entity, name, epoch }, knownEpoch),
    apply: (shard) => mail.failCancelled({ shardOf: () => shard }, recipient),
    outcome: () => ({
      stored: mail.storedFor(entity)?.map(({ name }) => name) ?? [],
      dead: node.runtime.host.deadLetters.list().map(({ envelope }) => envelope.name),
    }),
  }
}

test('mail that arrives after the cancellation is refused', async () => {
  const { receive, outcome } = await openMail()
  receive('old', { epoch: 5, knownEpoch: 7 })
  receive('new', { epoch: 7, knownEpoch: 7 })
  expect(outcome()).toEqual({ stored: ['new'], dead: ['old'] })
})

test('mail that arrived before the cancellation is refused then', async () => {
  const { receive, apply, outcome } = await openMail()
  receive('old', { epoch: 5, knownEpoch: 5 })
  apply({ epoch: 6, owner: sender, from: 0 })
  expect(outcome()).toEqual({ stored: [], dead: ['old'] })
})

test('a node that lags keeps only the mail of the latest handoff', async () => {
  const { receive, apply, outcome } = await openMail()
  receive('old', { epoch: 5, knownEpoch: 4 })
  receive('new', { epoch: 7, knownEpoch: 4 })
  apply({ epoch: 6, owner: sender, from: 0 })
  expect(outcome()).toEqual({ stored: ['new'], dead: ['old'] })
})

test('mail is kept if its handoff completed and the shard moves on', async () => {
  const { receive, apply, outcome } = await openMail()
  receive('first', { epoch: 5, knownEpoch: 5 })
  apply({ epoch: 6, owner: 3, from: recipient })
  expect(outcome()).toEqual({ stored: ['first'], dead: [] })
})

test('mail from a release that sends no epoch is kept', async () => {
  const { receive, outcome } = await openMail()
  receive('first', { knownEpoch: 5 })
  expect(outcome()).toEqual({ stored: ['first'], dead: [] })
})
