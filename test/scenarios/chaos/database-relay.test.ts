// The relay between a chaos run's hosts and its database.
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { DatabaseRelay } from '../../../scenarios/chaos/hosts/database-relay.ts'

test.skipIf(process.platform !== 'linux')("a cut holds back one host's bytes until it heals", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-relay-'))
  const received = []
  await using echo = createServer((socket) =>
    socket.on('data', (data) => received.push(String(data))).pipe(socket),
  )
  await once(echo.listen(0, '127.0.0.1'), 'listening')
  const endpoint = { host: '127.0.0.1', port: echo.address().port }
  using relay = await DatabaseRelay.open(endpoint, 2, folder.path)
  const [first, second] = [1, 2].map((host) => connect(relay.routeOf(host).path))
  await exchange(first, 'before')
  relay.cut(1)
  const held = exchange(first, 'held')
  for (const text of ['one', 'two']) await exchange(second, text)
  expect(received).toEqual(['before', 'one', 'two'])
  relay.heal()
  expect(await held).toBe('held')
})

async function exchange(socket, text) {
  socket.write(text)
  return String(await once(socket, 'data'))
}
