// A node behind the socket code of `floor-threads`, without the service. `WITHOUT` leaves out a further layer.
import { join } from 'node:path'
import { startNode } from 'troupe'
import { WebSocketServer } from 'ws'
import { account, volatileAccount } from './bare-accounts.ts'

const { WITHOUT, PORT } = process.env
const node = await startNode({
  threads: 1,
  journal: 'journal',
  load: [join(import.meta.dirname, 'bare-accounts.ts')],
})

// A volatile entity would lose its balance.
node.entities(volatileAccount, { idleMs: 3_600_000 })

new WebSocketServer({ host: '127.0.0.1', port: Number(PORT) }).on('connection', (socket) => {
  const beat = (): void => socket.send('{"type":"heartbeat"}')
  beat()
  setInterval(beat, 5_000)
  socket.on('message', (data: Buffer) => {
    const { type, id, input } = JSON.parse(data.toString()) as {
      type: string
      id: number
      input: { key: string; message: 'deposit'; payload: number }
    }
    if (type !== 'ask') return
    const reply =
      WITHOUT === 'storage'
        ? node.entity(volatileAccount, input.key).ask(input.message, input.payload)
        : node.entity(account, input.key).ask(input.message, input.payload)
    void reply.then((value) => socket.send(JSON.stringify({ type: 'result', id, value })))
  })
})
