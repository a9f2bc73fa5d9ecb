import { Socket } from 'node:net'
import { expect, test } from 'vitest'
import { defineActor } from '../../../../index.ts'
import { startTestNode } from '../../../../scenarios/testing/index.ts'

test.each([Infinity, 5_000])(
  'a peer that reads nothing delays a restart only briefly: shutdownMs %d',
  async (shutdownMs) => {
    const sockets: Socket[] = []
    const link = defineActor('link', {
      resources: {
        socket() {
          sockets.push(Object.assign(new Socket(), { _write() {} }))
          return Object.defineProperty(sockets.at(-1)!, 'bytesWritten', { value: 1 })
        },
      },
      on: {
        send(self) {
          self.resources.socket.write('unread')
          throw new Error('The peer does not answer')
        },
        ping: () => 'pong',
      },
    })
    await using node = await startTestNode()
    const ref = await node.spawn(link, { shutdownMs })
    ref.tell('send')
    const reply = ref.ask('ping')
    await node.clock.advance(4_400)
    expect(sockets.map(({ destroyed }) => destroyed)).toEqual([false])
    await node.clock.advance(200)
    expect(sockets.map(({ destroyed }) => destroyed)).toEqual([true, false])
    expect(await reply).toBe('pong')
    sockets[1].destroy()
  },
)
