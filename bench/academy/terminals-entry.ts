// Players who make the requests of the Play page and type a line every two seconds. Sends the lines' latencies to its parent.
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from 'troupe/client'

export interface Classroom {
  readonly url: string
  readonly rooms: readonly string[]
  readonly tokens: readonly string[]
}

const lineIntervalMs = 2_000
const warmupTurns = 2
const turns = 12

const [{ url, rooms, tokens }] = (await once(process, 'message')) as [Classroom]
const room = (index: number): string => rooms[index % rooms.length] ?? ''
const players = []
for (const [index, token] of tokens.entries()) {
  const [client, name] = [connect(url, { token }), `avatar${index}`]
  await client.call('avatar create', { name })
  await client.call('avatar do', { name, line: `go ${room(index)}` })
  void Array.fromAsync(client.stream('avatar watch', { name, after: Date.now() * 1_000 }))
  players.push({ client, name })
}

const latenciesMs: number[] = []
setTimeout(() => process.send?.('warm'), warmupTurns * lineIntervalMs)
const sessions = players.map(async ({ client, name }, index) => {
  await sleep((lineIntervalMs * index) / players.length)
  using polling = new DisposableStack()
  polling.use(setInterval(() => void client.call('avatar list'), 1_000))
  polling.use(setInterval(() => void client.call('avatar show', { name }), 2_000))
  // People do not type in step with the page's requests.
  await sleep((index * 337) % 1_000)
  for (let turn = 0; turn < turns; turn++) {
    const line = ['look', 'say hello', 'inventory', `go ${room(index + turn + 1)}`][(index + turn) % 4]
    const startMs = performance.now()
    await client.call('avatar do', { name, line })
    const tookMs = performance.now() - startMs
    if (turn >= warmupTurns) latenciesMs.push(tookMs)
    await sleep(Math.max(0, lineIntervalMs - tookMs))
  }
})
await Promise.all(sessions)
process.send?.(latenciesMs)
