// Alertmanager routes on the names of 0.2.0 still match.
import { defineActor } from 'troupe'
import { expect, test } from 'vitest'
import { statesOf } from '../../../actors/healing/alerts/notices.ts'
import { simulateNode } from '../../../bench/healing/simulated-node.ts'

const shop = defineActor('shop', {
  on: { buy: (_, fails: boolean) => fails && Promise.reject(new Error('Lost')) },
})

test.each([
  [1, 1, 'errors shop/0'],
  [7, 4, 'error-rate shop'],
])('%i actors that fail one request in %i also alert as "%s"', async (actors, period, alias) => {
  await using simulation = await simulateNode()
  let count = 0
  simulation.every(100, () =>
    simulation.node.entity(shop, `${++count % actors}`).ask('buy', count > 300 && count % period === 0),
  )
  await simulation.run(90)
  const incident = (await simulation.incidents()).find(({ cause }) => cause.kind === 'service-errors')!
  const firing = statesOf(incident, undefined)
  expect(firing.map(({ labels }) => `${labels!['alertname']} ${labels!['subject']}`)).toEqual(
    expect.arrayContaining(['service-errors shop', alias]),
  )
  expect(statesOf({ ...incident, closedMs: 1 }, undefined)).toMatchObject(
    firing.map(({ id, labels }) => ({ id, labels, status: 'resolved' })),
  )
})
