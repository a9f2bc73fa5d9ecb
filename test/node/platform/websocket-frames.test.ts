// Prebuilt frames reach a real client as the messages that `ws` would have sent, in one order with its own.
import { once } from 'node:events'
import { expect, test } from 'vitest'
import { WebSocket, WebSocketServer } from 'ws'
import { sendFrame, sendMessage, writeDirectly } from '../../../node/platform/websocket-frames.ts'

test('texts and bytes of every length arrive whole and in order', async () => {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 })
  await once(server, 'listening')
  const client = new WebSocket(`ws://127.0.0.1:${server.address().port}`)
  const got = []
  client.on('message', (data, isBinary) => got.push(isBinary ? data : data.toString()))
  const [socket, request] = await once(server, 'connection')
  writeDirectly(socket, request.socket)
  const sent = []
  for (const length of [0, 1, 41, 42, 125, 126, 127, 16_384, 16_385, 70_000])
    for (const data of ['a'.repeat(length), '€'.repeat(length), Buffer.alloc(length, length % 251)]) {
      const frame = sendMessage(socket, data)
      expect(frame === undefined).toBe(length > 16_384)
      socket.send('between')
      if (frame === undefined) socket.send(data)
      else sendFrame(socket, frame)
      sent.push(data, 'between', data)
    }
  socket.close()
  sendMessage(socket, 'after the close')
  await once(client, 'close')
  server.close()
  expect(got).toEqual(sent)
})
