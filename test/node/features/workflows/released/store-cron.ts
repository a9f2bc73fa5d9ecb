// Writes `cron.json.br` beside itself. Run it in a project that has release 0.7.0 installed.
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startNode } from 'troupe'
import { job, schedule, sweep } from './cron.ts'
import { pack } from './pack.ts'

const journal = mkdtempSync(join(tmpdir(), 'troupe-'))
const node = await startNode({ journal, threads: 0, log: false })
job.end.resolve()
await node.entity(sweep, 'all').ask('schedule', schedule)
while (job.runs.length === 0) await sleep(10)
await node.stop()
pack(journal, 'cron')
