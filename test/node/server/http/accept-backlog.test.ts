import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { expect, test } from 'vitest'
import { backlogEmptied } from '../../../../node/server/http/accept-backlog.ts'

test('connections that are waiting when a stop begins are served', async () => {
  const server = createServer((socket) => socket.end('served')).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address()
  const replies = Array.from({ length: 20 }, () =>
    once(connect(port, '127.0.0.1'), 'data').then(String, String),
  )
  await backlogEmptied(server)
  server.close()
  expect(new Set(await Promise.all(replies))).toEqual(new Set(['served']))
})
