// What routine operations cost at several sizes. `SIZES` lists the numbers of customers, from 20,000.
// `WORK` names a folder that keeps the data and the logs between runs.
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { cp, mkdtempDisposable, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { postgresBin, startPostgres } from '../../test/support/postgres.ts'
import { freePort } from '../../test/support/programs.ts'
import { cloneCustomers, keyOf, readTemplate, templatePath } from './customers.ts'
import { Rig, until } from './rig.ts'
import { timers } from './timers.ts'
import { ask, measureUnderTraffic, untilQueriesAnswer, writeHeavily } from './traffic.ts'
import { inSyncNodes, readClusterState } from '../../node/stores/postgres/store-transfer/cluster-state.ts'
import { renewalMs } from '../../node/cluster/mirrors/catch-up/baseline-renewal.ts'
import type { Workloads } from '../standalone.ts'
import type { RigNode } from './rig.ts'

const sizes = (process.env['SIZES'] ?? '100000,1000000').split(',').map(Number)
const customersPerRun = 1_000
const runsAtOnce = 20
const clonesReadPerMs = 15
const names = ['n0', 'n1', 'n2']

export const workloads: Workloads = {
  lone: atEachSize(async (rig) => {
    const start = async (): Promise<RigNode> =>
      await untilQueriesAnswer(await rig.start('n0', ['--data=lone']))
    const first = await rig.measure('start', start)
    for (let number = 0; number < 500; number++) await ask(first, `customer/${keyOf(number)}`, 'credit')
    await first.stop('SIGKILL')
    const second = await rig.measure('start after a kill', start)
    await rig.measure('idle', () => sleep(10_000))
    const third = await rig.measure('release', () => second.stop().then(start))
    await erase(rig, third)
    await third.stop()
  }),

  restore: atEachSize(async (rig) => {
    await rig.measure('backup', () => rig.command('backup', 'scratch/backup', '--journal=lone/journal'))
    await cp(join(rig.folder, 'lone/apps'), join(rig.folder, 'scratch/data/apps'), { recursive: true })
    const node = await rig.measure('until ready', async () => {
      await rig.command('restore', 'scratch/backup', '--journal=scratch/data/journal')
      return await rig.start('n0', ['--data=scratch/data'])
    })
    await rig.measure('then until queries answer', () => untilQueriesAnswer(node))
  }),

  import: atEachSize(async (rig) => {
    await rm(join(rig.folder, 'export.ndjson'), { force: true })
    await rig.measure('export', () => rig.command('journal', 'export', 'lone/journal', 'export.ndjson'))
    await rig.measure('import', () => rig.command('journal', 'import', 'scratch/journal', 'export.ndjson'))
  }),

  embedded: atEachSize(async (rig) => {
    const start = embeddedStarter(rig)
    await fillCluster(rig, start)
    await operateCluster(rig, start)
  }),

  'embedded-restore': atEachSize(async (rig) => {
    const start = embeddedStarter(rig)
    await fillCluster(rig, start)
    await Promise.all(names.map(start))
    await rig.measure('backup', () =>
      rig.command('backup', 'scratch/backup', '--whole-cluster', '--cluster=scratch/n0-cluster'),
    )
    await measureRestore(rig, start, async () => {
      for (const name of names) {
        const [journal, trust] = [`scratch/${name}/journal`, `scratch/${name}-cluster`]
        for (const folder of [journal, trust]) await rm(join(rig.folder, folder), { recursive: true })
        await rig.command(
          'restore',
          'scratch/backup',
          '--whole-cluster',
          `--node=${name}`,
          `--journal=${journal}`,
          `--cluster=${trust}`,
        )
      }
    })
  }),

  postgres: atEachSize(async (rig) => {
    await using server = await startPostgres({ wal_level: 'replica' })
    const store = `--store=${server.url}`
    await rig.measure('migration into it', () => rig.command('store', 'migrate', '--from=lone', store))
    await operateCluster(rig, (name) => rig.start(name, [`--data=scratch/${name}`, store]))
    await using replacement = await startPostgres({ wal_level: 'replica' })
    const dump = join(rig.folder, 'scratch/dump')
    await runPostgres('pg_dump', '--format=custom', '--compress=0', `--file=${dump}`, server.url)
    await measureRestore(
      rig,
      (name) => rig.start(name, [`--data=scratch/restored-${name}`, `--store=${replacement.url}`]),
      () => runPostgres('pg_restore', `--dbname=${replacement.url}`, dump),
    )
    for (const node of rig.ready) await node.stop()
    await rig.measure('migration out of it', () =>
      rig.command('store', 'migrate', '--to=scratch/left', `--store=${replacement.url}`),
    )
  }),

  timers,
}

function atEachSize(run: (rig: Rig) => Promise<void>): Workloads[string] {
  return async (report) => {
    for (const size of sizes) {
      await using temporary = await mkdtempDisposable(join(tmpdir(), 'troupe-size-'))
      await using rig = new Rig(resolve(process.env['WORK'] ?? temporary.path, String(size)), size, report)
      await rm(join(rig.folder, 'scratch'), { recursive: true, force: true })
      if (!existsSync(join(rig.folder, 'lone'))) await fill(rig)
      await run(rig)
    }
  }
}

function embeddedStarter(rig: Rig): (name: string) => Promise<RigNode> {
  const ports = new Map<string, number>()
  return async (name: string): Promise<RigNode> => {
    const trust = `scratch/${name}-cluster`
    if (!ports.has(name)) {
      ports.set(name, await freePort())
      if (name === 'n0') await rig.command('cluster', 'init', trust)
      else
        await rig.command(
          'cluster',
          'join',
          trust,
          await rig.command('cluster', 'token', 'scratch/n0-cluster'),
        )
    }
    return await rig.start(name, [
      `--data=scratch/${name}`,
      `--cluster=${trust}`,
      `--listen=127.0.0.1:${ports.get(name)}`,
    ])
  }
}

async function runPostgres(program: string, ...args: string[]): Promise<void> {
  await promisify(execFile)(join(postgresBin() ?? '', program), args)
}

async function measureRestore(
  rig: Rig,
  start: (name: string) => Promise<RigNode>,
  restore: () => Promise<void>,
): Promise<void> {
  await Promise.all(Array.from(rig.ready, (node) => node.stop('SIGKILL')))
  const nodes = await rig.measure('restore until ready', () =>
    restore().then(() => Promise.all(names.map(start))),
  )
  await rig.measure('then until queries answer', () => Promise.all(nodes.map(untilQueriesAnswer)))
}

async function addTemplateAndRuns(rig: Rig, empty: RigNode): Promise<void> {
  for (const message of ['subscribe', 'credit']) await ask(empty, templatePath, message)
  for (let from = 0; from < rig.size / customersPerRun; from += runsAtOnce)
    await Promise.all(
      Array.from({ length: runsAtOnce }, (_, index) => ask(empty, `order/${from + index}`, 'start', index)),
    )
  for (const type of ['customer', 'order']) await empty.post('/entities/query', { type, query: { limit: 1 } })
}

async function fill(rig: Rig): Promise<void> {
  const empty = await rig.start('n0', ['--data=lone'])
  await addTemplateAndRuns(rig, empty)
  await empty.stop()
  const folder = join(rig.folder, 'lone/journal')
  await cloneCustomers(folder, 'n0', await readTemplate(folder, 'n0'), numbersOf(rig))
  const full = await rig.measure(
    'first start',
    async () => await untilQueriesAnswer(await rig.start('n0', ['--data=lone'])),
  )
  await full.stop()
}

/** Puts each customer on the in-sync replicas of its shard. */
async function fillCluster(rig: Rig, start: (name: string) => Promise<RigNode>): Promise<void> {
  const [first] = (await Array.fromAsync(names, start)) as [RigNode]
  await addTemplateAndRuns(rig, first)
  // A cluster that has grown to this size has baselines.
  await sleep(renewalMs + 2_000)
  await Promise.all(Array.from(rig.ready, (node) => node.stop('SIGKILL')))
  const facts = await readClusterState(
    names.map((name) => join(rig.folder, `scratch/${name}-cluster/council`)),
  )
  if (facts === undefined) throw new Error('The cluster has no council log')
  const template = await readTemplate(join(rig.folder, 'lone/journal'), 'n0')
  for (const name of names) {
    const own = numbersOf(rig).filter((number) =>
      inSyncNodes(facts, `customer/${keyOf(number)}`).includes(name),
    )
    await cloneCustomers(join(rig.folder, `scratch/${name}/journal`), name, template, own)
  }
}

function numbersOf({ size }: Rig): number[] {
  return Array.from({ length: size }, (_, number) => number)
}

async function operateCluster(rig: Rig, start: (name: string) => Promise<RigNode>): Promise<void> {
  const add = (name: string): Promise<void> => start(name).then(() => untilSettled(rig))
  await rig.measure('first start', () => Promise.all(names.map(start)).then(() => untilSettled(rig)))
  // The nodes read the cloned records once, as they would have while those were written.
  await sleep(rig.size / clonesReadPerMs)
  await measureUnderTraffic(rig, 'release', async () => {
    for (const node of Array.from(rig.ready)) await node.stop().then(() => start(node.name))
    await untilSettled(rig)
  })
  const [survivor, victim] = [...rig.ready] as [RigNode, RigNode]
  await writeHeavily(rig)
  await victim.stop('SIGKILL')
  await rig.measure('failover', async () => {
    for (let number = 0; number < 20; number++)
      await until(async () => Number(await ask(survivor, `customer/${keyOf(number)}`, 'credit')) > 0)
    await untilQueriesAnswer(survivor)
  })
  await measureUnderTraffic(rig, 'start', () => add(victim.name))
  await measureUnderTraffic(rig, 'new node', () => add('n3'))
  await erase(rig, survivor)
}

interface ClusterView {
  readonly shards: Readonly<Record<string, number>>
  readonly mirrors?: readonly { readonly held: number; readonly roots: number }[]
}

/** Waits for even shards, complete copies and answered queries. */
async function untilSettled({ ready }: Rig): Promise<void> {
  for (const node of ready) {
    await until(async () => {
      const { shards, mirrors = [] } = await node.post<ClusterView>('/commands/cluster', {})
      const isCopied = ready.size < 3 || mirrors.every(({ held, roots }) => held === roots)
      return isCopied && (shards[node.name] ?? 0) >= Math.floor(256 / ready.size)
    }, 1_000)
    await untilQueriesAnswer(node)
  }
}

async function erase(rig: Rig, node: RigNode): Promise<void> {
  const path = `customer/${keyOf(1_000)}`
  await ask(node, path, 'credit')
  await measureUnderTraffic(rig, 'erasure', () =>
    rig.command('erase', path, '--timeout=1h', `--url=${node.url}`),
  )
}
