// Bytes stored and CPU per turn of one conversation, in windows from turn 100 to turn 1,000. Turn 500 has an attachment.
// CPU includes the scripted provider.
import { globSync, mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startNode } from 'troupe'
import { defineAgent } from 'troupe/agents'
import { startScriptedProvider } from 'troupe/gateway'
import type { Report } from '../standalone.ts'

/** The context fills and is compacted every few hundred turns, so every window is reported. */
const windowTurns = 150
const attachment = { url: `data:text/plain;base64,${btoa('The parties agree. '.repeat(2_500))}` }

/**
 * The journal's records and snapshots, without the zeros that files are preallocated with. The query index is left out,
 * because its write-ahead log grows with time and is then reused.
 */
function bytesIn(folder: string): number {
  return globSync('journal/log/*', { cwd: folder, withFileTypes: true })
    .filter((file) => file.isFile())
    .reduce(
      (sum, { parentPath, name }) => sum + readFileSync(join(parentPath, name)).findLastIndex(Boolean) + 1,
      0,
    )
}

/** @param sleeps whether the entity is passivated after every third turn */
export async function conversation(report: Report, sleeps: boolean = false): Promise<void> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-bench-'))
  await using provider = await startScriptedProvider(({ messages }) =>
    messages.at(-1)?.role === 'tool' ? 'It is on its way. '.repeat(25) : { tool: 'track', input: {} },
  )
  const gateway = { providers: { bench: { url: provider.url, models: ['chat'] } } }
  await using node = await startNode({
    apps: ['gateway'],
    data: folder.path,
    threads: 0,
    config: { gateway },
  })
  const tools = { track: { description: 'Track.', run: () => 'In transit.' } }
  const agent = node.entity(defineAgent('support', { model: 'chat', instructions: 'Help.', tools }), 'one')
  let turn = 0
  const talkUntil = async (last: number) => {
    while (turn < last) {
      const id = String(++turn)
      await agent.ask('send', { id, text: `Where is order ${id}?`, files: turn === 500 ? [attachment] : [] })
      for (let run; run?.status !== 'completed'; await sleep(20)) {
        run = await agent.ask('status', id)
        if (run?.fault) throw new Error(run.fault.message)
      }
      if (sleeps && turn % 3 === 0)
        await node.entityManager.activations.passivateMatching((path) => path === agent.path)
    }
  }
  for (let middle = 100; middle <= 1_000; middle += windowTurns) {
    await talkUntil(middle - windowTurns / 2)
    const [bytes, cpu] = [bytesIn(folder.path), process.cpuUsage()]
    await talkUntil(middle + windowTurns / 2)
    const { user, system } = process.cpuUsage(cpu)
    report({
      peer: 'troupe',
      metric: `CPU at turn ${middle}`,
      value: (user + system) / 1_000 / windowTurns,
      unit: 'ms',
    })
    report({
      peer: 'troupe',
      metric: `stored at turn ${middle}`,
      value: (bytesIn(folder.path) - bytes) / windowTurns,
      unit: 'bytes',
    })
  }
}
