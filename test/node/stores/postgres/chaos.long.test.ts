// Three services on PostgreSQL under node and database faults. TROUPE_CHAOS_SECONDS repeats the faults for that long.
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFailed, test } from 'vitest'
import { PostgresJournal } from '../../../../node/stores/postgres/journal/postgres-journal.ts'
import { openDatabase } from '../../../../node/stores/postgres/schema.ts'
import { drain } from '../../../contracts/journal-writer.ts'
import { postgresBin, startPostgres } from '../../../support/postgres.ts'
import { eventually, startProxy, startSynchronousStandby } from './servers.ts'
import { Services } from './services.ts'

const durationMs = 1_000 * Number(process.env['TROUPE_CHAOS_SECONDS'] ?? 0)
const names = ['a', 'b', 'c']
const paths = ['shared', ...Array.from({ length: 7 }, (_, index) => `list/k${index}`)]

/** Sends each item once, through changing nodes, and records the index that was acknowledged for it. */
function startWriters(services: Services) {
  const acknowledged: { path: string; item: string; index: number }[] = []
  const stopping = new AbortController()
  const writers = [...paths, ...paths].map(async (path, writer) => {
    for (let count = 0; !stopping.signal.aborted; count++) {
      const item = `${writer}-${count}`
      const index = await services.ask(names[(writer + count) % 3]!, path, 'add', item).catch(() => undefined)
      if (index !== undefined) acknowledged.push({ path, item, index })
      await sleep(100)
    }
  })
  return {
    acknowledged,
    /** Waits until every list has accepted another write. */
    async progress() {
      const from = acknowledged.length
      await eventually(() => new Set(acknowledged.slice(from).map(({ path }) => path)).size === paths.length)
    },
    async [Symbol.asyncDispose]() {
      stopping.abort()
      await Promise.all(writers)
    },
  }
}

/** Follows the feed while the faults happen. */
async function followFeed(url: string) {
  const database = await openDatabase(url)
  database.isRetrying = true
  const journal = new PostgresJournal(database)
  const seen: string[] = []
  let next = 1
  let reading = Promise.resolve()
  const read = () =>
    (reading = reading.then(async () => {
      const page = await drain(journal, { countMax: 500 }, next)
      next = page.next
      for (const { id, seq, kind } of page.records) if (kind === 'commit') seen.push(`${id} ${seq}`)
    }))
  journal.onTip(() => void read().catch(() => undefined))
  return { seen, read, [Symbol.asyncDispose]: () => journal.close() }
}

test.skipIf(postgresBin() === undefined)(
  'keeps every acknowledged write exactly once, and timers and keys after all disks are deleted',
  { timeout: durationMs + 600_000 },
  async () => {
    await using primary = await startPostgres()
    await using standby = await startSynchronousStandby(primary)
    using proxy = await startProxy(primary.port)
    await using services = new Services(proxy.url, ['--threads=1', '--app=ledger'])
    onTestFailed(() => console.error(services.output.slice(-100).join('\n')))
    await services.start(...names)
    const { token } = await eventually(() =>
      services.call('a', 'token create', { name: 'test', role: ['admin'], service: true }),
    )
    await using feed = await followFeed(proxy.url)
    await using writers = startWriters(services)

    const faults: Record<string, (victim: string, others: string[]) => Promise<void>> = {
      async 'lost commit response'() {
        proxy.loseResponseTo = '.append('
        await eventually(() => proxy.loseResponseTo === undefined)
        proxy.disconnect()
      },
      async 'paused node'(victim) {
        const { member } = await eventually(() => services.call(victim, 'cluster'))
        process.kill(services.process(victim).pid!, 'SIGSTOP')
        await eventually(
          async () =>
            (await primary.query('select from troupe.leases where member = $1 and not is_expired', [member]))
              .length === 0,
        )
        await Promise.all(
          paths.map((path) =>
            eventually(() => services.ask(victim === 'a' ? 'b' : 'a', path, 'add', crypto.randomUUID())),
          ),
        )
        process.kill(services.process(victim).pid!, 'SIGCONT')
        await eventually(async () => (await services.call(victim, 'cluster')).member > member)
      },
      async 'database restart'() {
        await primary.crash()
        await sleep(2_500)
        await primary.start()
      },
      async 'one survivor'(_, others) {
        await services.destroy(...others)
        await writers.progress()
        await services.start(...others)
      },
    }
    const endMs = Date.now() + durationMs
    let count = 0
    await writers.progress()
    for (const kinds = Object.entries(faults); count < kinds.length || Date.now() < endMs; count++) {
      const [name, inject] = kinds[count % kinds.length]!
      const victim = names[count % names.length]!
      services.output.push(`--- ${name} (${victim})`)
      await inject(
        victim,
        names.filter((other) => other !== victim),
      )
      await writers.progress()
    }

    services.output.push('--- promotion')
    await primary.crash()
    await standby.promote()
    proxy.port = standby.port
    await writers.progress()

    services.output.push('--- all nodes and disks')
    await eventually(() => services.ask('a', 'list/sleeper', 'addAfter', 3_000))
    await services.destroy(...names)
    await writers[Symbol.asyncDispose]()
    await services.start('a', 'd')
    // No message activates this entity before its timer does.
    await eventually(() => feed.seen.includes('list/sleeper 2'))
    await eventually(async () => (await services.ask('d', 'list/sleeper', 'items')).includes('timer'))
    await eventually(() => services.call('d', 'ledger checkpoint', {}, token))

    for (const path of paths) {
      const items: string[] = await eventually(() => services.ask('d', path, 'items'))
      const lost = writers.acknowledged.filter(
        (write) => write.path === path && items[write.index] !== write.item,
      )
      expect(lost).toEqual([])
      expect(new Set(items).size).toBe(items.length)
      await feed.read()
      expect(feed.seen.filter((record) => record.startsWith(`${path} `))).toEqual(
        items.map((_, index) => `${path} ${index + 1}`),
      )
    }
    if (durationMs > 0) console.log(`${count + 2} faults, ${writers.acknowledged.length} acknowledged writes`)
  },
)
