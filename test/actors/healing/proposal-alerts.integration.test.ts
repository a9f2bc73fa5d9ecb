// What members and operators are told: open proposals, and where a leak may be.
import { governance } from 'troupe/governance'
import { expect, test } from 'vitest'
import { shownFunctions } from '../../../actors/healing/profile-order.ts'
import { eventually, startHealing, startReceiver } from './support.ts'

test("announces a member's proposal once, and resolves it when it closes", async () => {
  using receiver = await startReceiver()
  await using app = await startHealing({ alerts: [{ type: 'webhook', url: receiver.url }] })
  const notices = () =>
    receiver.requests
      .filter(({ body }) => body.details?.proposal)
      .map(({ body }) => `${body.status} ${body.title}`)
  await governance(app.node).propose({ id: 'p1', kind: 'note', proposer: 'admin', title: 'Buy a disk' })
  await eventually(() => expect(notices()).toEqual(['firing Vote on p1: Buy a disk']))
  await governance(app.node).withdraw('p1')
  await eventually(() =>
    expect(notices()).toEqual(['firing Vote on p1: Buy a disk', 'resolved Vote on p1: Buy a disk']),
  )
})

test('says that a passed proposal was not carried out', async () => {
  using receiver = await startReceiver()
  await using app = await startHealing({ alerts: [{ type: 'webhook', url: receiver.url }] })
  const texts = () =>
    receiver.requests.filter(({ body }) => body.details?.proposal).map(({ body }) => body.text)
  const data = { name: 'restart', input: { actor: 'nobody' } }
  await governance(app.node).propose({
    id: 'p1',
    kind: 'command',
    proposer: 'admin',
    title: 'Restart',
    data,
  })
  await eventually(() => expect(texts()).toHaveLength(1))
  await governance(app.node).vote('p1', { voter: 'admin', choice: 'yes' })
  await eventually(() => expect(texts()).toHaveLength(2))
  expect(texts()[1]).toContain('passed, but it was not carried out')
})

test("a leak's profile begins with the app's own functions", () => {
  const locations = ['', 'node:buffer:1', 'file:///a/node_modules/troupe/x.js:1', 'file:///a/cache.ts:9']
  const functions = locations.map((location) => ({ name: 'f', location, share: 0.25 }))
  expect(shownFunctions({ kind: 'heap', functions })[0]?.location).toBe('file:///a/cache.ts:9')
  expect(shownFunctions({ kind: 'cpu', functions })).toEqual(functions)
})
