// A cluster under full load drains nobody, and one beside programs that take all cores loses nothing.
import { availableParallelism } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { isReady, openFleet } from './fleet.ts'

/** Each writer stamps its own card for that long, as fast as it can. */
async function write(client, writers, forMs) {
  const untilMs = performance.now() + forMs
  const run = async (_, index) => {
    const count = { card: client.entity('card', `k${index}`), sent: 0, acknowledged: 0 }
    for (; performance.now() < untilMs; count.sent++)
      await count.card.ask('stamp').then(
        () => count.acknowledged++,
        () => sleep(100),
      )
    return count
  }
  return await Promise.all(Array.from({ length: writers }, run))
}

async function startAll(fleet) {
  for (const index of fleet.nodes.keys()) await fleet.start(index)
  return fleet.client(fleet.nodes.map(({ url }) => url))
}

test('a healthy cluster under full load drains nobody', { timeout: 600_000 }, async () => {
  await using fleet = await openFleet('replicas', 3)
  await write(await startAll(fleet), 256, 90_000)
  expect(fleet.nodes.map(({ log }) => log).join()).not.toMatch(/Handing this node's work|Node removed/)
})

test(
  'after ten minutes of starvation, a cluster is whole within a minute',
  { timeout: 1_200_000 },
  async () => {
    await using fleet = await openFleet('replicas', 3)
    const client = await startAll(fleet)
    const hogs = Array.from({ length: 8 * availableParallelism() }, () =>
      fleet.run(process.execPath, ['-e', 'for (;;);']),
    )
    const counts = await write(client, 64, 600_000)
    for (const { child } of hogs) child.kill('SIGKILL')
    await expect
      .poll(() => Promise.all(fleet.nodes.map(isReady)), { timeout: 60_000 })
      .toEqual([true, true, true])
    for (const { card, sent, acknowledged } of counts) {
      const before = (await card.ask('stamp')) - 1
      expect(before).toBeGreaterThanOrEqual(Math.max(1, acknowledged))
      expect(before).toBeLessThanOrEqual(sent)
    }
  },
)
