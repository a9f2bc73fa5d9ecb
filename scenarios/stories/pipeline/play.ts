// Pipeline scenario: the node that is loading a table is killed, and the table still gets every row once.
import { randomUUID } from 'node:crypto'
import { rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { isDeepStrictEqual } from 'node:util'
import { Fault } from 'troupe'
import { writeSalesSample } from 'troupe/pipelines'
import { defineScenario } from 'troupe/testing'
import type { RunView } from 'troupe/pipelines'

export { app } from 'troupe/pipelines'

const folder = join(tmpdir(), `troupe-pipeline-${randomUUID()}`)
const promise = 'the table equals that of an undisturbed run'

export const pipeline = defineScenario({
  summary: 'The node that loads a table is killed, and no row is lost or duplicated.',
  nodes: 3,
  isDurable: true,
  modes: ['local'],
  acts: ['kill'],
  config: { pipelines: { files: folder, artifacts: join(folder, 'artifacts') } },
  promise,

  async play(stage) {
    using cleanup = new DisposableStack()
    cleanup.defer(() => rmSync(folder, { recursive: true, force: true }))
    const call = (verb: string, input = {}) =>
      stage.node.apps.call<RunView>(`pipeline ${verb}`, { name: 'sales', ...input })
    // Unlike an upsert, an append would show duplicates.
    const sample = await writeSalesSample(join(folder, 'default'), 1000)
    const definition = sample.replace('sales, mode: upsert, key: [id]', '"sales_${run.id}", mode: append')
    await stage.node.apps.call('pipeline save', { definition })
    const first = await call('run', { wait: true })
    if (first.fault !== undefined) throw Fault.from(first.fault)
    stage.say(
      `run 1 ${first.status}: ${first.tasks.map(({ name, node }) => `${name} on ${node}`).join(', ')}`,
    )

    const warehouse = cleanup.use(
      new DatabaseSync(join(folder, 'default/warehouse.sqlite'), { timeout: 10_000 }),
    )
    const rowsOf = ({ number }: RunView) =>
      warehouse.prepare(`SELECT * FROM sales_${number} ORDER BY id`).all()
    let loader = ''
    let last = first
    // The script's own node also executes tasks, and cannot be killed.
    while (!stage.nodes.includes(loader)) {
      // An open read keeps the load from committing until its node is dead.
      warehouse.exec('BEGIN; SELECT count(*) FROM sales_1')
      await call('run')
      await stage.until(
        'the load is running',
        async () => {
          loader = (await call('status')).tasks.at(-1)?.node ?? ''
          return loader !== ''
        },
        180_000,
      )
      stage.say(`${loader} is loading the next run`)
      if (stage.nodes.includes(loader)) await stage.kill(loader)
      warehouse.exec('COMMIT')
      await stage.until(
        'the run ends',
        async () => (last = await call('status')).endedMs !== undefined,
        180_000,
      )
    }
    const load = last.tasks.at(-1)
    stage.say(
      `run ${last.number} ${last.status}: attempt ${load?.attempt} on ${load?.node} wrote ${load?.rows} rows`,
    )
    return rowsOf(first).length > 0 && isDeepStrictEqual(rowsOf(last), rowsOf(first))
      ? promise
      : 'the tables differ'
  },
})
