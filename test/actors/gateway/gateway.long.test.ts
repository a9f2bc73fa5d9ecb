// The gateway from the CLI, in Chromium, and through the loss of a node.
import { text } from 'node:stream/consumers'
import { startScriptedProvider } from 'troupe/gateway'
import { expect, test } from 'vitest'
import { hasChromium, openInspector } from '../../support/browser.ts'
import { runCli, serveInProcess, serveProcesses } from '../../support/serve.ts'

function isRunning(pid) {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}

test('keeps the charge of a reply, and frees a budget, through kill -9 and SIGTERM', async () => {
  const partial = 'data: {"choices":[{"delta":{"content":"abcdef"}}]}\n\n'
  await using provider = await startScriptedProvider(({ stream }, response) =>
    stream ? void response.write(partial) : 'Hello',
  )
  const targets = [{ provider: 'p', model: 'm', price: { input: 0, output: 10 } }]
  await using service = await serveProcesses({
    apps: ['gateway'],
    config: { gateway: { providers: { p: { url: provider.url } }, models: { m: { targets } } } },
  })
  const [node] = service.nodes
  const ask = async (name, stream) => {
    const { key } = await node.call('gateway key create', { name, budget: 1 })
    return node.fetch('/v1/chat/completions', {
      method: 'POST',
      headers: { 'x-api-key': key },
      body: JSON.stringify({ model: 'm', stream, messages: [{ role: 'user', content: 'Hi' }] }),
    })
  }
  const lost = (await ask('lost', true)).text().catch(() => 'broken')
  await (await ask('paid', false)).json()
  await node.kill()
  expect(await lost).toBe('broken')
  await node.restart()
  const stopped = (await ask('stopped', true)).text()
  // `node.stop` would kill the process before the grace period for requests is over.
  const pid = node.pid()
  process.kill(pid, 'SIGTERM')
  expect(await stopped).toContain('gateway-unavailable')
  await expect.poll(() => isRunning(pid), { timeout: 60_000 }).toBe(false)
  await node.restart()
  expect((await node.call('gateway key ls')).slice(1)).toMatchObject([
    { name: 'lost', reservedUsd: 0, spentUsd: 0.04096 },
    { name: 'paid', reservedUsd: 0, spentUsd: 0.00005 },
    { name: 'stopped', reservedUsd: 0, spentUsd: 0.00002 },
  ])
})

test.skipIf(!hasChromium)('creates a key and chats in the browser and the CLI', async () => {
  await using provider = await startScriptedProvider(() => '<b>Hello</b>')
  await using service = await serveInProcess({
    apps: ['gateway'],
    config: { gateway: { providers: { local: { url: provider.url, models: ['small'] } } } },
  })
  await using ui = await openInspector(service, 'gateway?tab=playground')
  const { page } = ui
  await page.getByLabel('Prompt').fill('Hi')
  await page.getByLabel('Temperature').fill('0')
  await page.getByRole('button', { name: 'Send' }).click()
  await page.getByText('<b>Hello</b>').waitFor()
  const cli = await runCli([
    'gateway',
    'chat',
    'small',
    'Hi',
    '--temperature',
    '0',
    '--url',
    service.url,
    '--token',
    service.token,
  ])
  expect(cli).toMatchObject({ code: 0, stdout: '<b>Hello</b>\n' })
  await ui.goto('gateway?tab=traffic')
  await page.getByText('exact cache').waitFor()
  expect(await ui.axe()).toEqual([])
  await ui.goto('gateway?tab=usage')
  const downloaded = page.waitForEvent('download')
  await page.getByRole('button', { name: 'Export CSV' }).click()
  expect(await text(await (await downloaded).createReadStream())).toContain(
    ',internal,small,local,1,10,5,0,0',
  )
  expect(await ui.axe()).toEqual([])
  await ui.goto('gateway?tab=keys')
  await page.getByRole('textbox', { name: 'Name' }).fill('shop')
  await page.getByRole('button', { name: 'Create key' }).click()
  const [key] = (await page.getByText('OPENAI_API_KEY').textContent()).match(/tg-\w+/)
  expect((await fetch(`${service.url}/v1/models/small`, { headers: { 'x-api-key': key } })).status).toBe(200)
  expect(ui.errors).toEqual([])
})
