// The academy under load: many avatars, many terminals, runaway scripts and moves.
import { fork } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { on } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { startNode, startService } from 'troupe'
import { identity } from 'troupe/identity'
import { emptyState, loadProgram, runHandler, testEnvironment } from '../../actors/academy/avatar/program.ts'
import { builtInLessons } from '../../actors/academy/course/built-in.ts'
import { startLocalNodes } from '../../node/cluster/local/local-nodes.ts'
import { SystemClock } from '../../node/platform/system/system-clock.ts'
import { median, quantile } from '../quantile.ts'
import { plain } from './plain-actor.ts'
import type { Node } from 'troupe'
import type { Service } from '../../actors/academy/service/service.ts'
import type { Workloads } from '../standalone.ts'
import type { Classroom } from './terminals-entry.ts'

const peer = 'troupe'
const seconds = 10
const memoryBytes = 64 * 1024

export const workloads: Workloads = {
  async avatars(report) {
    await using cleanup = new AsyncDisposableStack()
    const { node, names } = await startAcademy(1_000, cleanup)
    const code =
      'function onStart() { every(1000) } function onTimer() { memory.ticks = (memory.ticks ?? 0) + 1 }'
    await inBatches(names, async (name) => {
      await node.apps.call('avatar pause', { name })
      await node.apps.call('avatar deploy', { name, code })
    })
    await inBatches(names, (name) => node.apps.call('avatar resume', { name }))
    const { counters } = coordinatorOf(node)
    while (counters.events < 3 * names.length) await sleep(100)
    const before = { events: counters.events, ms: performance.now(), cpu: process.cpuUsage() }
    await sleep(seconds * 1_000)
    const events = counters.events - before.events
    report({
      peer,
      metric: 'rate',
      value: (1_000 * events) / (performance.now() - before.ms),
      unit: 'events/s',
    })
    report({
      peer,
      metric: 'cpu per event',
      value: totalMs(process.cpuUsage(before.cpu)) / events,
      unit: 'ms',
    })
    report({ peer, metric: 'peak memory', value: process.resourceUsage().maxRSS / 1024, unit: 'MiB' })
    report({ peer, metric: 'script errors', value: counters.errors, unit: 'calls' })
  },

  /** The terminals run in another process, each with its own player's token. */
  async terminals(report) {
    await using cleanup = new AsyncDisposableStack()
    const { node, url } = await startAcademy(0, cleanup)
    const rooms = Array.from({ length: 20 }, (_, index) => `room${index}`)
    for (const name of rooms) {
      const file = JSON.stringify({ name, description: name })
      await node.apps.call('academy entity put', { type: 'location', name, file, shared: true })
    }
    const tokens: string[] = []
    for (let index = 0; index < 200; index++) tokens.push(await playerToken(node, `player${index}`))
    const clients = fork(fileURLToPath(new URL('terminals-entry.ts', import.meta.url)))
    cleanup.defer(() => void clients.kill())
    clients.send({ url, rooms, tokens } satisfies Classroom)
    const messages = on(clients, 'message', { close: ['exit'] })
    await messages.next()
    const cpu = process.cpuUsage()
    const [latenciesMs] = (await messages.next()).value as [number[]]
    const cpuMs = totalMs(process.cpuUsage(cpu))
    for (const percent of [50, 95, 99])
      report({ peer, metric: `p${percent}`, value: quantile(latenciesMs, percent / 100), unit: 'ms' })
    report({ peer, metric: 'server cpu per command', value: cpuMs / latenciesMs.length, unit: 'ms' })
  },

  /** All learners send their answer over HTTP at the same moment. */
  async lessons(report) {
    await using cleanup = new AsyncDisposableStack()
    const { node, url } = await startAcademy(0, cleanup)
    const lessons = builtInLessons()
    const tokens: string[] = []
    for (let index = 0; index < 200; index++) tokens.push(await playerToken(node, `player${index}`))
    const submit = async (token: string, index: number): Promise<void> => {
      const lesson = lessons[index % lessons.length]
      const response = await fetch(`${url}/api/v1/academy/lessons/${lesson?.id}/answers`, {
        method: 'POST',
        headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
        body: JSON.stringify({ code: lesson?.solution }),
      })
      const text = await response.text()
      if (!/passed the lesson|Passed\.|code is right/.test(text)) throw new Error(text)
    }
    for (const round of ['first', 'second']) {
      const latenciesMs = await Promise.all(tokens.map((token, index) => timeMs(() => submit(token, index))))
      report({ peer, metric: `p95, ${round} round`, value: quantile(latenciesMs, 0.95), unit: 'ms' })
    }
  },

  async runaway(report) {
    const program = await loadProgram({ language: 'javascript', source: 'function onStart() { for (;;); }' })
    const samples = Array.from({ length: 15 }, () => {
      const cpu = process.threadCpuUsage()
      runHandler(program, { handler: 'onStart', data: {} }, emptyState, testEnvironment)
      return totalMs(process.threadCpuUsage(cpu))
    })
    report({ peer, metric: 'cpu until stopped', value: median(samples), unit: 'ms', runs: samples.length })
  },

  /** From the request to move until the first reply from the other node. */
  async move(report) {
    await using cleanup = new AsyncDisposableStack()
    const node = await startPair(cleanup)
    const actor = await node.spawn(plain, 'plain')
    await actor.ask('write', 'x'.repeat(memoryBytes))
    const name = 'mover'
    await node.apps.call('avatar create', { name })
    await node.apps.call('avatar deploy', {
      name,
      code: `function onStart() { memory.text = 'x'.repeat(${memoryBytes}) }`,
    })
    const samples = { avatar: [] as number[], plain: [] as number[] }
    for (let run = 0; run < 30; run++) {
      const target = run % 2 === 0 ? 'n1' : node.name
      samples.plain.push(await timeMs(() => node.move(actor, { node: target }).then(() => actor.ask('size'))))
      samples.avatar.push(await timeMs(() => node.apps.call('avatar do', { name, line: `travel ${target}` })))
    }
    for (const [kind, all] of Object.entries(samples)) {
      const warm = all.slice(6)
      report({
        peer: kind,
        metric: 'move and first reply',
        value: median(warm),
        unit: 'ms',
        runs: warm.length,
      })
    }
  },
}

async function startAcademy(avatars: number, cleanup: AsyncDisposableStack) {
  const data = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'troupe-bench-'))).path
  const { node, url } = cleanup.use(
    await startService({ apps: ['academy'], data, threads: 1, log: false, http: { listen: '127.0.0.1:0' } }),
  )
  await node.apps.call('academy quota', { name: 'system', avatars, cpuMs: 1e9, networkBytes: 1e12 })
  const names = Array.from({ length: avatars }, (_, index) => `avatar${index}`)
  await inBatches(names, (name) => node.apps.call('avatar create', { name }))
  return { node, url, names }
}

async function playerToken(node: Node, name: string): Promise<string> {
  return (await identity(node).register({ name, password: randomUUID(), roles: ['player'] })).token
}

async function startPair(cleanup: AsyncDisposableStack): Promise<Node> {
  const data = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'troupe-bench-'))).path
  const load = ['troupe/academy', fileURLToPath(new URL('plain-actor.ts', import.meta.url))]
  const words = () => [
    ...load.flatMap((file) => ['--load', file]),
    '--threads',
    '0',
    '--journal',
    join(data, 'n1'),
  ]
  const nodes = cleanup.adopt(await startLocalNodes(1, { clock: new SystemClock(), words }), (started) =>
    started.stop(),
  )
  const { folder, passphraseFile, seeds } = await nodes.admit('n2')
  const cluster = { folder, passphraseFile, seeds }
  return cleanup.use(
    await startNode({ name: 'n2', load, threads: 0, log: false, journal: join(data, 'n2'), cluster }),
  )
}

function coordinatorOf(node: Node) {
  const { coordinator } = node.apps.get<unknown, Service>('academy').state
  if (coordinator === undefined) throw new Error('The coordinator is not running')
  return coordinator
}

async function inBatches(names: string[], work: (name: string) => Promise<unknown>): Promise<void> {
  for (let start = 0; start < names.length; start += 50)
    await Promise.all(names.slice(start, start + 50).map(work))
}

async function timeMs(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now()
  await work()
  return performance.now() - startMs
}

function totalMs({ user, system }: NodeJS.CpuUsage): number {
  return (user + system) / 1_000
}
