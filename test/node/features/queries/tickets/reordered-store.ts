// Nodes behind a seeded proxy that delays statements, so that those of different connections overtake each other.
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { startNode } from 'troupe'
import { seededRandom } from '../../../../../runtime/contracts/random.ts'
import { freePort } from '../../../../support/programs.ts'
import { secret } from '../../../stores/postgres/servers.ts'
import { clientOf, TicketModel } from './ticket-model.ts'
import { appOf, releases } from './tickets-app.ts'

const delayMsMax = 60
const heldMs = 1_000
const patient = { timeoutMs: 60_000 }

async function startProxy(server, seed) {
  const [random, port] = [seededRandom(seed), await freePort()]
  let indexWrites: Promise<void> | undefined
  const proxy = createServer({ noDelay: true }, (near) => {
    const far = connect({ host: '127.0.0.1', port: server.port, noDelay: true })
    let sent = Promise.resolve()
    near.on('data', (bytes) => {
      const held = bytes.includes('put_index_rows') ? indexWrites : undefined
      sent = Promise.all([sent, held, sleep(random.next() ** 5 * delayMsMax)]).then(
        () => void far.write(bytes),
      )
    })
    near.on('error', () => {}).on('close', () => far.destroy())
    far.on('error', () => near.destroy()).pipe(near)
  })
  await once(proxy.listen(port, '127.0.0.1'), 'listening')
  return {
    url: server.url.replace(`:${server.port}`, `:${port}`),
    holdIndexWrites: () => void (indexWrites = sleep(heldMs)),
    [Symbol.dispose]: () => void proxy.close(),
  }
}

const startBehind = ({ url }) =>
  startNode({ store: { url, secret }, apps: [appOf(releases.first)], threads: 0 })

export async function playReordered(server, { seed, rounds }) {
  await server.query('drop schema if exists troupe cascade')
  using first = await startProxy(server, seed)
  using second = await startProxy(server, seed + 1)
  await using a = await startBehind(first)
  await using b = await startBehind(second)
  const [clients, model] = [[clientOf(a), clientOf(b)], new TicketModel(seed)]
  for (let round = 0; round < rounds; round++) {
    // One node catches up, while the other is late with its rows.
    const [reader, late] = round % 2 === 0 ? [clients[0], second] : [clients[1], first]
    await model.burst(reader, () => sleep(heldMs / 2).then(late.holdIndexWrites))
    await model.race([reader], 1, patient)
    await model.race(clients, 4, patient)
    await model.grow(clients, 4)
    for (const client of clients) await model.check(client, patient)
  }
}
