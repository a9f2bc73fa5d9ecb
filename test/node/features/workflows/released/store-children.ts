// Writes `children.json.br` beside itself. Run it in a project that has release 0.7.0 installed.
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startNode } from 'troupe'
import { crawl, part, sharer, trip } from './children.ts'
import { pack } from './pack.ts'

const journal = mkdtempSync(join(tmpdir(), 'troupe-'))
const node = await startNode({ journal, threads: 0, log: false })
node.entities(part)
// The old runs have left memory, and their children will report to them. The young ones still ask their children.
for (const age of ['old', 'young']) {
  for (const key of [age, `${age}-joiner`]) await node.entity(crawl, key).ask('start', `pages-${age[0]}`)
  await node.entity(trip, age).ask('start')
  for (let index = 0; index < 10; index++)
    await node.entity(sharer, `${age}${index}`).ask('start', `film-${age[0]}`)
  for (const key of ['201', '203']) await node.entity(sharer, key).ask('start', '2031-05-07')
  await sleep(age === 'old' ? 6_000 : 500)
}
await node.stop()
pack(journal, 'children')
