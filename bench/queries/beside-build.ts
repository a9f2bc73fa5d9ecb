// The latency of lookups while a release builds an added field, and afterwards. Every tenth lookup follows a write.
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { defineApp, defineEntity, startNode } from '../../index.ts'
import { storeInFolder, storeInPostgres } from '../../test/support/stored-entities.ts'
import { Servers } from '../e2e/servers.ts'
import { quantile } from '../quantile.ts'
import type { Report } from '../standalone.ts'

const count = 30_000
const name = 'bench'
const patiently = { timeoutMs: 3_600_000 }

export async function besideBuild(peer: 'lone' | 'postgres', report: Report): Promise<void> {
  await using servers = new Servers()
  const url = peer === 'postgres' ? await servers.postgres() : undefined
  const tickets = { count, entityAt: (id: number) => ({ path: `ticket/t${id}`, state: { id, changes: 0 } }) }
  await (url === undefined ? storeInFolder(servers.folder, name, tickets) : storeInPostgres(url, tickets))
  const place =
    url === undefined
      ? { journal: join(servers.folder, 'journal') }
      : { store: { url, secret: 'a secret for this benchmark' } }
  for (const hasScore of [false, true]) {
    const ticket = defineEntity('ticket', {
      state: () => ({ id: 0, changes: 0 }),
      index: ({ id, changes }) => ({
        id,
        changes,
        tags: ['all', id % 3],
        ...(hasScore && { score: id % 5 }),
      }),
      indexVersion: 1,
      on: { change: ({ state }) => ++state.changes },
    })
    const apps = [defineApp({ name: 'tickets', entities: [ticket] })]
    await using node = await startNode({ ...place, name, apps })
    const startMs = performance.now()
    let [turn, buildMs] = [0, 0]
    const built = node
      .query(ticket, { orderBy: hasScore ? 'score' : 'id', limit: 1, ...patiently })
      .finally(() => (buildMs = performance.now() - startMs))
    const measure = async (metric: string, goesOn: () => boolean): Promise<void> => {
      const timesMs: number[] = []
      for (; goesOn(); await sleep(5)) {
        const id = (++turn * 7_919) % count
        if (turn % 10 === 0) await node.entity(ticket, `t${id}`).ask('change')
        const sentMs = performance.now()
        if ((await node.query(ticket, { where: { id } })).rows[0]?.key !== `t${id}`)
          throw new Error('wrong row')
        timesMs.push(performance.now() - sentMs)
      }
      for (const percent of [50, 99])
        report({
          peer,
          metric: `${metric}, p${percent}`,
          value: quantile(timesMs, percent / 100),
          unit: 'ms',
        })
    }
    if (hasScore) await measure('lookup beside the build', () => buildMs === 0)
    await built
    report({
      peer,
      metric: hasScore ? 'build beside lookups' : 'build alone',
      value: (1_000 * count) / buildMs,
      unit: '/s',
    })
    const lastTurn = turn + 1_000
    if (hasScore) await measure('lookup alone', () => turn < lastTurn)
  }
}
