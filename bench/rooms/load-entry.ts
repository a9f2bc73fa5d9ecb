// Runs the clients of one workload against one system, and sends the figures to its parent.
import assert from 'node:assert/strict'
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { handOf } from './rules.ts'
import { gameRooms, host } from './system.ts'
import type { Player } from './rules.ts'
import type { Counters } from './server-entry.ts'
import type { Send, System } from './system.ts'

export type Figure = readonly [metric: string, value: number, unit: string]

const seconds = Number(process.env['SECONDS'] ?? 10)
/** `perSecond` is the updates that all clients together get at full pace. */
const loads = {
  game: { kind: 'game', rooms: gameRooms, size: 8, everyMs: 50, value: { dx: 2, dy: 1 }, perSecond: 1_600 },
  editor: { kind: 'editor', rooms: 10, size: 4, everyMs: 200, value: 'k', perSecond: 600 },
  chat: { kind: 'chat', rooms: 1, size: 200, everyMs: 20_000, value: 'm'.repeat(60), perSecond: 2_000 },
  idle: {
    kind: 'chat',
    rooms: Number(process.env['IDLE'] ?? 1_000) / 10,
    size: 10,
    everyMs: 0,
    value: '',
    perSecond: 0,
  },
} as const
const joinsAtOnce = 100

const [workload, name, data] = process.argv.slice(2) as [keyof typeof loads, string, string]
const { kind, rooms, size, everyMs, value, perSecond } = loads[workload]
const { system } = (await import(`./${name}.ts`)) as { system: System }
const server = fork(new URL('server-entry.ts', import.meta.url), [name, data], {
  execArgv: [...process.execArgv, '--expose-gc'],
  stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
})
server.on('exit', () => process.exit())
const [port] = (await once(server, 'message')) as [number]
let delivered = 0
// Each y-websocket client listens for the exit.
process.setMaxListeners(0)
process.send?.(workload === 'idle' ? await measureRest() : await measureUpdates(), () => server.disconnect())

async function measureUpdates(): Promise<Figure[]> {
  const senders = await joinAll()
  // Senders wait for a server that is behind, and windows count updates, so a busy machine does the same work more slowly.
  let owed = delivered
  const sendIfDue = (send: Send): void => {
    if (owed - delivered >= perSecond / 5) return
    owed += (perSecond * everyMs) / 1_000 / senders.length
    send(value)
  }
  for (const [index, send] of senders.entries())
    setTimeout(
      () => (sendIfDue(send), setInterval(sendIfDue, everyMs, send)),
      (index * everyMs) / senders.length,
    )
  const window = async (): Promise<void> => {
    const end = delivered + perSecond * seconds
    const isOver = (): boolean => delivered >= end
    while (!isOver()) await sleep(100)
  }
  await window()
  const grown = await growthDuring(window)
  const time: Figure[] = [
    ['pace', (1e5 * grown('delivered')) / grown('ms') / perSecond, '%'],
    ['CPU per update', grown('cpuUs') / grown('delivered'), 'µs'],
  ]
  if (system.processes !== undefined) return time
  return [
    ...time,
    ['sent per update', grown('downBytes') / grown('delivered'), 'B'],
    ['received per update', grown('upBytes') / grown('delivered'), 'B'],
  ]
}

async function measureRest(): Promise<Figure[]> {
  await enter('first', 'first')
  await sleep(2_000)
  const empty = await read('collect')
  const joining = await growthDuring(joinAll)
  await sleep(3_000 + 1_000 * seconds)
  const resting = await growthDuring(() => sleep(10_000))
  return [
    ['CPU per join', joining('cpuUs') / rooms / size, 'µs'],
    ['CPU at rest', resting('cpuUs') / resting('ms'), 'ms/s'],
    [
      'main heap per connection',
      ((await read('collect')).heapBytes - empty.heapBytes) / rooms / size / 1e3,
      'kB',
    ],
  ]
}

async function joinAll(): Promise<Send[]> {
  const senders: Send[] = []
  for (let seat = 0; seat < size; seat++)
    for (let first = 0; first < rooms; first += joinsAtOnce) {
      const keys = Array.from({ length: Math.min(joinsAtOnce, rooms - first) }, (_, n) => first + n)
      senders.push(...(await Promise.all(keys.map((room) => enter(`r${room}`, `p${room}x${seat}`)))))
    }
  return senders
}

function enter(room: string, user: string): Promise<Send> {
  const got = (update: unknown): void => {
    if (kind === 'game') assert.equal((update as Player).hand, handOf(user))
    delivered++
  }
  return system.join({ address: `${host}:${port}`, kind, room, user, got })
}

async function read(order: 'read' | 'collect'): Promise<Counters & { delivered: number }> {
  server.send(order)
  const [counters] = (await once(server, 'message')) as [Counters]
  return { ...counters, delivered }
}

async function growthDuring(
  work: () => Promise<unknown>,
): Promise<(counter: keyof Counters | 'delivered') => number> {
  const before = await read('read')
  await work()
  const after = await read('read')
  return (counter) => after[counter] - before[counter]
}
