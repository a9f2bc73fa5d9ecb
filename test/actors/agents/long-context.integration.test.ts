import { expect, test } from 'vitest'
import { startNode } from 'troupe'
import { defineAgent } from 'troupe/agents'
import { startScriptedProvider } from 'troupe/gateway'
import { temporaryFolder } from '../ledger/support.ts'

const agent = defineAgent('minutes', { model: 'chat', instructions: 'Take notes.' })

test("an agent's context holds a long conversation, and its history shows attachments", async () => {
  let longest = 0
  await using provider = await startScriptedProvider(({ messages }) => {
    longest = Math.max(longest, JSON.stringify(messages).length)
    return 'Noted.'
  })
  const config = { gateway: { providers: { test: { url: provider.url, models: ['chat'] } } } }
  await using node = await startNode({ apps: ['gateway'], config, data: temporaryFolder() })
  node.entities(agent)
  const chat = node.entity(agent, 'one')
  const files = [{ name: 'a.txt', url: `data:text/plain;base64,${btoa('private')}` }]
  for (const id of 'abcdefghijkl') {
    await chat.ask('send', { id, text: 'More minutes. '.repeat(700), files }, { timeoutMs: 60_000 })
    await expect.poll(async () => (await chat.ask('status', id)).status).toBe('completed')
  }
  expect(longest).toBeGreaterThan(80_000)
  expect(JSON.stringify(await chat.ask('history', { file: '0:l' }))).toContain(btoa('private'))
})
