// Runs inside a namespace. With `filter` it hosts a packet filter and a UDP receiver, and with `send` it sends datagrams.
import { createSocket } from 'node:dgram'
import { createInterface } from 'node:readline'
import { PacketFilter } from '../../../../node/cluster/filter/packet-filter.ts'

const [role, ...args] = process.argv.slice(2)
const port = 4_001

if (role === 'send') {
  const [host = ''] = args
  const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4')
  for (let count = 0; count < 20; count++)
    await new Promise((done) => socket.send(Buffer.alloc(100), port, host, done))
  socket.close()
} else {
  const [device = '', member = ''] = args
  const warnings: string[] = []
  const received: Record<string, number> = {}
  const filter = new PacketFilter({
    options: { interface: device },
    members: () => [{ name: 'member', addresses: [`/ip4/${member}/tcp/${port}`] }],
    warn: (message) => warnings.push(message),
  })
  await filter.open()
  const socket = createSocket('udp6').on('message', (_, { address }) => {
    const source = address.replace('::ffff:', '')
    received[source] = (received[source] ?? 0) + 1
  })
  await new Promise<void>((done) => socket.bind(port, done))
  for await (const line of createInterface({ input: process.stdin })) {
    const [method, source = ''] = line.split(' ') as ['status' | 'block' | 'unblock', string?]
    const result = await filter[method](source).catch((fault: { code: string }) => ({ code: fault.code }))
    console.log(JSON.stringify({ ...result, received, warnings }))
  }
  process.exit(0)
}
