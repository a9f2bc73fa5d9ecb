// Tests reconnecting to unresponsive peers.
import { expect, test } from 'vitest'
import { ManualClock } from '../../../../scenarios/testing/manual-clock.ts'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { sessionPair } from '../../../transports/session/session-pair.ts'
import { silentEveryMs, StaleReconnect } from '../../../../node/cluster/peers/stale-reconnect.ts'
import type { Reconnector } from '../../../../transports/session/reconnector.ts'

test('replaces only unresponsive streams at the next poll', async () => {
  const clock = new ManualClock()
  const { near, far } = sessionPair({ clock, random: seededRandom(1) })
  await clock.advance(300)
  const first = near.session.stream
  const silent: Reconnector[] = []
  const lines = new StaleReconnect({ clock, silent: () => silent })
  lines.start()
  await clock.advance(silentEveryMs * 3)
  expect(near.session.stream).toBe(first)
  silent.push(near.line)
  await clock.advance(silentEveryMs)
  silent.pop()
  await clock.advance(silentEveryMs)
  expect(near.session.stream === first).toBe(false)
  expect([near.line.isAttached, far.line.isAttached]).toEqual([true, true])
  lines.close()
})
