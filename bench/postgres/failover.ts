// Time from killing a node to the next acknowledged write of one of its entities, by the number of stored entities.
import { execFileSync } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { startNode } from 'troupe'
import { shardOf } from '../../runtime/cluster/placement/shard-of.ts'
import { app, list } from '../../test/node/stores/postgres/lists-app.ts'
import { eventually, secret } from '../../test/node/stores/postgres/servers.ts'
import { Services } from '../../test/node/stores/postgres/services.ts'
import { startPostgres } from '../../test/support/postgres.ts'
import type { Report } from '../standalone.ts'

const runs = Number(process.env['TROUPE_BENCH_RUNS'] ?? 20)
const activeKeys = Array.from({ length: 100 }, (_, index) => String(index + 1))

/** Copies one entity's rows. The shard column only selects timers, and these entities have none. */
const seedSql = (count: number): string => `
  insert into troupe.heads (id, shard, epoch, seq) select 'list/' || n, 0, 1, 1 from generate_series(1, ${count}) n;
  insert into troupe.records (id, seq, epoch, at_ms, kind, body)
  select 'list/' || n, 1, 1, at_ms, kind, body from troupe.records, generate_series(1, ${count}) n where id = 'list/0';
  analyze`

export async function failover(report: Report): Promise<void> {
  for (const stored of [1_000, 1_000_000]) {
    await using server = await startPostgres({ wal_level: 'replica' })
    await using node = await startNode({ store: { url: server.url, secret }, apps: [app], log: false })
    await using services = new Services(server.url)
    const write = (key: string) => eventually(() => node.entity(list, key).ask('add', 'x'))
    const ownerOf = (key: string) => node.cluster?.facts.shards()[shardOf(`list/${key}`)]?.owner
    await write('0')
    await server.query(seedSql(stored))
    const timesMs: number[] = []
    let residentKiB = 0
    for (let run = 0; run < runs; run++) {
      await services.start('victim')
      await Promise.all(activeKeys.map(write))
      const key = activeKeys.find((one) => ownerOf(one) !== node.cluster?.member)
      if (key === undefined) throw new Error('The second node owns no entity')
      residentKiB += Number(execFileSync('ps', ['-o', 'rss=', '-p', String(services.process('victim').pid)]))
      await sleep(Math.random() * 250)
      const killedMs = performance.now()
      await services.destroy('victim')
      await write(key)
      timesMs.push(performance.now() - killedMs)
    }
    timesMs.sort((a, b) => a - b)
    for (const percent of [50, 95]) {
      const value = timesMs[Math.ceil((runs * percent) / 100) - 1] ?? 0
      report({ peer: 'troupe', metric: `p${percent}, ${stored} stored`, value, unit: 'ms', runs })
    }
    report({
      peer: 'troupe',
      metric: `node memory, ${stored} stored`,
      value: residentKiB / runs / 1_024,
      unit: 'MiB',
      runs,
    })
  }
}
