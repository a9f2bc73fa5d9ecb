// Porcupine checks transactions and plain asks of three processes under SIGKILL, partitions and slowness, on both cluster stores.
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { seededRandom } from '../../../../runtime/contracts/random.ts'
import { Namespaces } from '../../../../scenarios/chaos/hosts/namespaces.ts'
import { RunDatabase } from '../../../../scenarios/chaos/hosts/run-database.ts'
import { faultNamed } from '../../../../scenarios/chaos/faults/catalogue.ts'
import type { PostgresServer } from '../../../support/postgres.ts'
import { ChaosCluster } from '../../../../scenarios/chaos/members/chaos-cluster.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { debianProgram, goModuleFolder, offlineEnv } from '../../../support/programs.ts'
import { requireNamespaces } from '../in-namespaces.ts'
import { startClients } from './clients.ts'
import type { Operation } from './clients.ts'

const names = ['n1', 'n2', 'n3']
const databaseHost = 4
/** Longer than a lease and an unprepared lock. */
const partitionMs = 6_000
/** Long enough for a node to drain itself. */
const sickMs = 15_000
const relay = `net.createServer({ noDelay: true }, (client) =>
  stream.pipeline(client, net.connect(process.argv[1]), client, () => {})).listen(5432, console.log)`

/** The nodes reach the server through a host of their network, so that a partition cuts them off from it too. */
async function startDatabase(
  net: Namespaces,
  server: PostgresServer,
  cleanup: AsyncDisposableStack,
): Promise<RunDatabase> {
  const [row] = await server.query('show data_directory')
  const socket = join(String(row!['data_directory']), `.s.PGSQL.${server.port}`)
  await once(net.run(databaseHost, ['-e', relay, socket]).stdout, 'data')
  const database = cleanup.use(new RunDatabase(server.url))
  const url = database.store.url.replace(new URL(server.url).host, net.address(databaseHost))
  Object.assign(database.store, { url })
  return database
}

/** Reads go on meanwhile, as they do while a sync is slow. */
function stallRenewals({ database }: ChaosCluster): string {
  const schema = new URL(database!.store.url).searchParams.get('schema')
  return `lock ${schema}.leases in share mode; select pg_sleep(1.5)`
}

function faultsOf(
  cluster: ChaosCluster,
  net: Namespaces,
  database?: PostgresServer,
): [string, () => Promise<void>][] {
  const kill = async (...victims: string[]) => {
    await Promise.all(victims.map((name) => cluster.kill(name)))
    await sleep(2_000)
    await Promise.all(victims.map((name) => cluster.restart(name)))
  }
  const stop = async (name: string) => {
    await expect(cluster.member(name).ask({ do: 'stop', hangs: false })).rejects.toThrow('has exited')
    await cluster.restart(name)
  }
  const healLater = () => sleep(partitionMs).then(() => net.heal())
  const sicken = async (fault: string, victim: string) => {
    const target = { cluster, victim, victims: [victim], random: seededRandom(1), lastsMs: sickMs }
    const undo = await faultNamed(fault)!.begin(target)
    await sleep(sickMs)
    await undo()
  }
  const slowCommits = async () => {
    for (let round = 0; round < 10; round++) await database!.query(stallRenewals(cluster))
  }
  const cutDatabase = () => Promise.all([1, 2, 3].map((host) => net.cut(host, databaseHost))).then(healLater)
  return [
    ['slow syncs', database === undefined ? () => sicken('disk-stays-slow', 'n2') : slowCommits],
    ...(database === undefined ? [] : [['no database', cutDatabase]]),
    ['saturate n3', () => sicken('saturate', 'n3')],
    ['lose the host of n2', () => sicken('host-lost', 'n2')],
    ['pause n1 repeatedly', () => sicken('pauses', 'n1')],
    ...names.flatMap((name, at): ReturnType<typeof faultsOf> => [
      [`kill ${name}`, () => kill(name)],
      [`isolate ${names.at(at - 1)}`, () => net.isolate(cluster.hostOf(names.at(at - 1)!)).then(healLater)],
    ]),
    ['mute n1 to its peers', () => Promise.all([2, 3].map((to) => net.cutOneWay(1, to))).then(healLater)],
    ['stop n2, which moves its entities', () => stop('n2')],
    ['kill all', () => kill(...names)],
  ]
}

/** The history with one more read of the two lists that a transaction has extended. */
function withExtraRead(history: readonly Operation[]): Record<'correct' | 'torn' | 'stale', Operation[]> {
  const write = history.findLast(
    ({ seen, accesses: [a, b] }) => seen?.length === 2 && a!.item && b!.item && a!.list !== b!.list,
  )!
  const after = write.seen!
  const before = write.accesses.map(({ item }, at) => after[at]!.replace(item!, ''))
  const read = { ...write, accesses: write.accesses.map(({ list }) => ({ list })) }
  return {
    correct: [...history, { ...read, seen: before }],
    torn: [...history, { ...read, seen: [before[0]!, after[1]!] }],
    stale: [...history, { ...read, seen: before, start: write.end + 1, end: write.end + 2 }],
  }
}

test.for(['replicas', 'PostgreSQL'])(
  'is strictly serializable on %s',
  { timeout: 900_000 },
  async (store, context) => {
    await requireNamespaces(context)
    const cwd = goModuleFolder('porcupine-1.3.1', 'github.com/anishathalye/porcupine@v1.3.1')
    context.skip(cwd === undefined, 'Go is not installed')
    context.skip(store === 'PostgreSQL' && postgresBin() === undefined, 'PostgreSQL is not installed')
    context.skip(debianProgram('strace') === undefined, 'strace is not installed')
    const check = (history: readonly Operation[]) =>
      execFileSync('go', ['run', join(import.meta.dirname, 'porcupine-check.go')], {
        cwd,
        env: offlineEnv,
        input: JSON.stringify(history),
        encoding: 'utf8',
      })

    await using cleanup = new AsyncDisposableStack()
    const net = cleanup.use(await Namespaces.open(databaseHost))
    const { folder, prefix } = net.record
    const server = store === 'PostgreSQL' ? cleanup.use(await startPostgres()) : undefined
    const database = server && (await startDatabase(net, server, cleanup))
    const workload = { apps: [join(import.meta.dirname, 'lists-app.ts')], config: { lists: { folder } } }
    const cluster = cleanup.use(new ChaosCluster(net, { threads: 1, database, workload }))
    for (const [at, name] of names.entries()) await cluster.start(name, at + 1)
    using clients = startClients(folder, names, seededRandom(process.env['TEST_SEED'] ?? '1'))
    context.onTestFailed(() => {
      const file = join(tmpdir(), `troupe-history-${prefix}.json`)
      writeFileSync(file, JSON.stringify({ calls: clients.ended, log: cluster.log }))
      console.error(`The history is in ${file}`)
    })

    const progress = async (after: string) => {
      const from = clients.ended.length + 100
      const options = { timeout: 120_000, message: `progress after: ${after}` }
      await expect.poll(() => clients.haveProgressed(from), options).toBe(true)
    }
    await progress('start')
    for (const [name, inject] of faultsOf(cluster, net, server)) {
      await inject()
      await progress(name)
    }
    const history = await clients.history()
    await cleanup.disposeAsync()

    expect(check(history)).toBe('Ok')
    const { correct, torn, stale } = withExtraRead(history)
    expect([correct, torn, stale].map(check)).toEqual(['Ok', 'Illegal', 'Illegal'])
    const outcomes = Map.groupBy(clients.ended, ({ fault }) => fault?.code ?? 'done')
    expect([...outcomes.keys()]).toEqual(
      expect.arrayContaining(['call-undone', 'killed', 'transaction-aborted']),
    )
    await context.annotate([...outcomes].map(([code, { length }]) => `${length} ${code}`).join(', '))
  },
)
