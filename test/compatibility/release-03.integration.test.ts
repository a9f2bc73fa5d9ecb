// With the compatibility `0.3`, agents cost and a service shows no more than in that release.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { startNode, startService } from 'troupe'
import { defineAgent } from 'troupe/agents'
import { startScriptedProvider } from 'troupe/gateway'
import { temporaryFolder } from '../actors/ledger/support.ts'

const agent = defineAgent('minutes', { model: 'chat', instructions: 'Take notes.' })
const outcomeOf = (request) =>
  request.then(
    () => 'shown',
    ({ code }) => code,
  )

describe.each([
  ['0.3', true],
  ['0.4', false],
])('with %s', (compatibility, isOld) => {
  test("an agent's context and attachments", async () => {
    let longest = 0
    await using provider = await startScriptedProvider(({ messages }) => {
      longest = Math.max(longest, JSON.stringify(messages).length)
      return 'Noted.'
    })
    const config = { gateway: { providers: { test: { url: provider.url, models: ['chat'] } } } }
    await using node = await startNode({ compatibility, apps: ['gateway'], config, data: temporaryFolder() })
    const chat = node.entity(agent, 'one')
    const files = [{ name: 'a.txt', url: `data:text/plain;base64,${btoa('private')}` }]
    for (const id of 'abcdefghijkl') {
      await chat.ask('send', { id, text: 'More minutes. '.repeat(700), files }, { timeoutMs: 60_000 })
      await expect.poll(async () => (await chat.ask('status', id)).status).toBe('completed')
    }
    expect(longest < 80_000).toBe(isOld)
    expect(await outcomeOf(chat.ask('history', { file: '0:l' }))).toBe(isOld ? 'access-denied' : 'shown')
  })

  test("the inspector's logs", async () => {
    const data = temporaryFolder()
    {
      const log = { level: 'warn', sink() {} }
      await using service = await startService({
        compatibility,
        data,
        log,
        threads: 0,
        http: { listen: '0' },
      })
      const { apps, runtime } = service.node
      runtime.host.events.emit('log', { path: 'shop' }, { level: 'warn', message: 'A secret' })
      const read = (role) =>
        apps.call('inspector logs', {}, { caller: { id: 'ada', kind: 'user', roles: [role] } })
      await expect.poll(async () => JSON.stringify(await read('admin'))).toContain('A secret')
      expect(await outcomeOf(read('view'))).toBe(isOld ? 'access-denied' : 'shown')
    }
    expect(existsSync(join(data, 'apps/inspector/logs.json'))).toBe(!isOld)
  })
})
