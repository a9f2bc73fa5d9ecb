// Agents scenario: an agent's node is killed during a model call, and the team still finishes its pipeline.
import { existsSync } from 'node:fs'
import { readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startScriptedProvider } from 'troupe/gateway'
import { defineScenario } from 'troupe/testing'
import { freePort } from '../gateway/support.ts'
import { invoices, scriptedTeam } from './script.ts'
import type { Generation } from 'troupe/agents'

const port = await freePort()
const folder = join(tmpdir(), `troupe-agents-${process.pid}-${port}`)
const withinMs = 240_000

export const agents = defineScenario({
  summary:
    'A node is killed while agents with scripted replies build a pipeline; no finished call is repeated.',
  nodes: 3,
  isDurable: true,
  modes: ['local'],
  acts: ['kill'],
  load: ['apps.ts'],
  config: {
    gateway: { providers: { scripted: { url: `http://127.0.0.1:${port}/v1`, models: ['scripted'] } } },
    pipelines: { files: join(folder, 'files'), artifacts: join(folder, 'artifacts') },
    agents: { model: 'scripted', mode: 'team', adversarialCases: 3, explore: true },
  },
  promise: '8 model calls, 0 repeated; no output before approval; first row: 2025-01,France,200',

  async play(stage) {
    const { apps, admin } = stage.node
    await using cleanup = new AsyncDisposableStack()
    cleanup.defer(() => rm(folder, { recursive: true, force: true }))
    const answered: string[] = []
    const killed = Promise.withResolvers<void>()
    let isWaiting = false
    await using _ = await startScriptedProvider(async (request, response) => {
      if (request.messages.at(-1)?.role === 'tool') {
        isWaiting = true
        await killed.promise
      }
      if (!response.destroyed) answered.push(JSON.stringify(request))
      return scriptedTeam(request)
    }, port)

    /** Starts again if the analyst is placed on the script's own node, which cannot be killed. */
    const start = async (): Promise<{ id: string; host: string }> => {
      isWaiting = false
      answered.length = 0
      const { id } = (await apps.call('agents start', {
        request: 'monthly revenue by country',
        name: 'revenue',
        file: { name: 'invoices.csv', text: invoices },
      })) as Generation
      await stage.until('the analyst has used a tool', () => isWaiting, withinMs)
      const { actors } = await admin.actors({ definition: 'agents-schema-analyst' })
      const host = actors.find(({ path }) => path.endsWith(id))?.node ?? ''
      if (host !== stage.node.name) return { id, host }
      await apps.call('pipeline reject', { id })
      return start()
    }
    const { id, host } = await start()
    stage.say(`the schema analyst on ${host} has finished a model call and a tool call`)
    await stage.kill(host)
    await stage.wait(500)
    killed.resolve()
    const show = () => apps.call<Generation>('agents show', { id })
    await stage.until(
      'the agents have finished',
      async () => {
        await stage.wait(500)
        return (await show()).status !== 'running'
      },
      withinMs,
    )
    const { messages, error } = await show()
    for (const { from, text } of messages) stage.say(`${from}: ${text.replaceAll('\n', ' ').slice(0, 100)}`)
    if (error) return error

    const output = join(folder, 'files/default/output/revenue.csv')
    const before = existsSync(output) ? 'output' : 'no output'
    await apps.call('pipeline approve', { id })
    await apps.call('pipeline run', { name: 'revenue', wait: true })
    const [, row] = (await readFile(output, 'utf8')).split(/\r?\n/)
    return `${answered.length} model calls, ${answered.length - new Set(answered).size} repeated; ${before} before approval; first row: ${row}`
  },
})
