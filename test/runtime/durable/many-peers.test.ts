// The cost of a message does not grow with the number of past senders, receivers and keys.
import { expect, test, vi } from 'vitest'
import { defineEntity } from 'troupe'
import { startTestNode } from 'troupe/testing'

const peer = defineEntity('peer', {
  state: () => ({ got: 0 }),
  on: {
    send: (self, to: string) => self.lookup(to).tell('take', undefined, { reliable: true }),
    take: (self) => void self.state.got++,
    got: (self) => self.state.got,
  },
})

test('300 peers, three times over: each message counts once, and so does a late duplicate', async () => {
  await using node = await startTestNode()
  const hub = node.entity(peer, 'hub')
  const others = Array.from({ length: 300 }, (_, index) => node.entity(peer, `p${index}`))
  const dutiesOf = ({ path }) => node.runtime.cellAt(path).extras.durable.deliveryState
  for (const round of [1, 2, 3]) {
    await Promise.all(others.flatMap((other) => [other.ask('send', hub.path), hub.ask('send', other.path)]))
    await node.advance(3_000)
    expect(JSON.stringify(dutiesOf(hub).capture()).length).toBeLessThan(2_000)
    hub.kill()
    await node.advance(3_000)
    for (const other of others)
      hub.tell('$reliable', {
        from: other.path,
        sender: dutiesOf(other).sender,
        number: round,
        settled: round - 1,
        name: 'take',
      })
    expect(await hub.ask('got')).toBe(300 * round)
    expect(new Set(await Promise.all(others.map((other) => other.ask('got'))))).toEqual(new Set([round]))
  }
})

test('a message that stays undeliverable is logged once, and counted', async () => {
  const lines: string[] = []
  await using node = await startTestNode({
    log: { level: 'warn', sink: ({ message }) => lines.push(message) },
  })
  await node.entity(peer, 'hub').ask('send', 'nobody')
  await node.advance(200_000)
  expect(lines.filter((line) => line.includes('has not acknowledged'))).toHaveLength(1)
  expect(JSON.stringify(node.runtime.host.operations.read())).toContain('letters-waiting')
})

test('a busy entity knows its old keys without looking up new ones, also after a restart', async () => {
  await using node = await startTestNode()
  const hub = node.entity(peer, 'hub')
  const lookups = vi.spyOn(node.runtime.host.durability.journal, 'find')
  const send = async (from, to, step = 1) => {
    for (let key = from; key < to; key += step) await hub.ask('take', undefined, { idempotencyKey: `${key}` })
  }
  for (const total of [3_000, 6_000]) {
    lookups.mockClear()
    await send(total - 3_000, total)
    expect(lookups.mock.calls.length).toBeLessThan(400)
    await send(0, total, 7)
    expect(await hub.ask('got')).toBe(total)
    hub.kill()
    await node.advance(3_000)
  }
})
