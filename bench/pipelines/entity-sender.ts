// Sends keyed asks to 1,000 entities, through the sink or directly, in a process of its own so that its memory counts alone.
import { connect } from 'troupe/client'
import { printUsage, runTasks, scratch } from './support.ts'

const [peer, url = '', token = '', count] = process.argv.slice(2)

async function askDirectly(): Promise<void> {
  using client = connect(url, { token })
  let sent = 0
  async function send(): Promise<void> {
    while (sent < Number(count))
      await client
        .entity('order', String(sent++ % 1000))
        .ask('add', { amount: 1 }, { idempotencyKey: crypto.randomUUID(), retry: true })
  }
  await Promise.all(Array.from({ length: 64 }, send))
}

async function runSink(): Promise<void> {
  using folder = scratch()
  const write = { connector: 'entities', url, token, type: 'order', message: 'add', entityKey: 'id' }
  await runTasks(folder.path, {
    rows: { sql: `SELECT range % 1000 AS id, 1 AS amount FROM range(${count})` },
    send: { inputs: ['rows'], write },
  })
}

if (peer === 'sink') await import('troupe/pipelines')
await printUsage(peer === 'sink' ? runSink : askDirectly)
