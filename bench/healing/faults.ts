// The injected faults. Each is judged from outside, not by the loop's own verdict.
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { defineActor } from 'troupe'
import { importer, parser, pool, service, worker } from './faulty-app.ts'
import type { Defect } from './faulty-app.ts'
import type { Case, Probe, Site, Trial } from './trial.ts'

const quick = { timeoutMs: 2_000 }

async function defective({ node, traffic }: Trial, defect: Defect): Promise<Probe> {
  const ref = await node.spawn(service, 'service')
  await ref.ask('inject', defect)
  // The first probe must meet the defect, because a quick repair can answer a later one within its timeout.
  ref.tell('work')
  traffic(() => ref.tell('work'))
  return async () => (await ref.ask('retained', undefined, quick)) === 0
}

async function outsideService({ folder, port }: Site, check: object): Promise<object> {
  const args = [join(import.meta.dirname, 'outside-service.ts'), 'restart', folder, String(port)]
  await promisify(execFile)(process.execPath, args)
  return {
    checks: [{ name: 'outside', restart: [process.execPath, ...args], ...check }],
  }
}

async function get({ port }: Site, path: string): Promise<string> {
  return (await fetch(`http://127.0.0.1:${port}${path}`, { signal: AbortSignal.timeout(2_000) })).text()
}

/** Starts order actors that call a dependency. */
async function orders(
  { node }: Trial,
  count: number,
  dependency: () => unknown,
): Promise<(key: number) => Promise<unknown>> {
  const order = defineActor('order', {
    breakerKey: () => 'dependency',
    concurrency: 'adaptive',
    on: { place: dependency },
  })
  const options = { backoff: { minMs: 10, maxMs: 10 } }
  const refs = await Promise.all(
    Array.from({ length: count }, (_, key) => node.spawn(order, { name: `order-${key}`, ...options })),
  )
  return async (key) => refs[key % count]?.ask('place', undefined, { timeoutMs: 30_000 })
}

/** Every `nth` call fails after the warm-up, which no action can change. */
const failingDependency = (nth: number): Case => ({
  async start(trial) {
    let [calls, sent, isBroken] = [0, 0, false]
    const place = await orders(trial, 200, () => {
      if (isBroken && calls++ % nth === 0) throw new Error('connect ECONNREFUSED')
    })
    trial.traffic(() => place(sent++))
    await trial.warmUp()
    isBroken = true
    return async () => !isBroken
  },
})

export const faults: Readonly<Record<string, Case>> = {
  'state-leak': { start: (trial) => defective(trial, 'leak') },
  'hung-handler': { start: (trial) => defective(trial, 'hang') },
  deadlock: {
    async start({ node }) {
      const [left, right] = [await node.spawn(service, 'left'), await node.spawn(service, 'right')]
      left.tell('call', 'right')
      right.tell('call', 'left')
      return () => Promise.all([left.ask('work', undefined, quick), right.ask('work', undefined, quick)])
    },
  },
  'crash-loop': {
    async start({ node, traffic }) {
      const ref = await node.spawn(importer, 'importer')
      await ref.ask('corrupt')
      traffic(() => ref.ask('work'), 50)
      return () => ref.ask('work')
    },
  },
  'restarts-exhausted': {
    async start({ node }) {
      const ref = node.lookup(parser, 'parser')
      await Promise.allSettled(Array.from({ length: 4 }, () => ref.ask('parse', '{')))
      return () => node.lookup(parser, 'parser').ask('parse', '{}')
    },
  },
  'pool-overload': {
    async start({ node, traffic }) {
      const ref = await node.spawn(pool, 'pool')
      traffic(() => ref.tell('work', 100))
      return () => ref.ask('work', 0, { timeoutMs: 500 })
    },
  },
  'message-flood': {
    async start(trial) {
      const sink = await trial.node.spawn(worker, 'sink')
      await defective(trial, 'flood')
      return () => sink.ask('work', 0, { timeoutMs: 500 })
    },
  },
  'blocked-thread': {
    threads: 2,
    async start({ node, traffic }) {
      const hog = await node.spawn(service, { name: 'hog', place: { thread: 1 } })
      const neighbour = await node.spawn(service, { name: 'neighbour', place: { thread: 1 } })
      await hog.ask('inject', 'block')
      traffic(() => [hog, neighbour].map((ref) => ref.tell('work')), 80)
      return async () => (await node.admin.actor(hog))?.thread !== (await node.admin.actor(neighbour))?.thread
    },
  },
  'dependency-down': failingDependency(1),
  'partial-errors': failingDependency(3),
  'dependency-overload': {
    async start(trial) {
      let [running, clients, lastMs, isOver] = [0, 0, 0, false]
      // Beyond 16 requests at once, contention makes the dependency do less in total.
      const place = await orders(trial, 100, async () => {
        await sleep(100 * Math.max(1, ++running / 16) ** 2)
        running--
      })
      async function client(key = clients++): Promise<void> {
        for (let startMs = Date.now(); !isOver; startMs = Date.now()) {
          await place(key).catch(() => (isOver = true))
          lastMs = Date.now() - startMs
        }
      }
      for (let first = 0; first < 4; first++) void client()
      await trial.warmUp()
      for (let more = 0; more < 96; more++) void client()
      return async () => lastMs < 2_000
    },
  },
  'killed-process': {
    setUp: (site) => outsideService(site, { pidFile: join(site.folder, 'service.pid') }),
    async start(trial) {
      await trial.warmUp()
      process.kill(Number.parseInt(readFileSync(join(trial.folder, 'service.pid'), 'utf8'), 10), 'SIGKILL')
      return () => get(trial, '/')
    },
  },
  'hung-server': {
    setUp: (site) => outsideService(site, { url: `http://127.0.0.1:${site.port}/` }),
    async start(trial) {
      await trial.warmUp()
      await get(trial, '/hang')
      return () => get(trial, '/')
    },
  },
}
