// The support example in Chromium on three processes: streaming, a reload, an approval, an outage and kill -9.
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { build } from 'vite'
import { expect, test } from 'vitest'
import { createShop } from '../../../examples/support-agent/shop.ts'
import { hasChromium, launchChromium } from '../../support/browser.ts'
import { eventually } from '../../support/readiness.ts'
import { serveProcesses } from '../../support/serve.ts'
import { startStrictProvider } from '../gateway/strict-providers.ts'

const example = join(import.meta.dirname, '../../../examples/support-agent')

test.skipIf(!hasChromium)(
  'useChat streams, stops, waits for approval, survives an outage and kill -9, and repeats no tool call',
  async () => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'troupe-chat-'))
    await build({
      root: join(example, 'web'),
      logLevel: 'error',
      resolve: { conditions: ['troupe-source', 'browser'] },
      build: { outDir: folder.path },
    })
    const calls = []
    await using shop = createShop((...call) => calls.push(call.join(' ')))
    await once(shop.listen(0, '127.0.0.1'), 'listening')
    let reply, stream, request
    await using cleanup = new AsyncDisposableStack()
    const provider = await startStrictProvider(({ messages }, text, response) => {
      request = text
      stream = response
      if (messages.length < 5) return { name: messages.length === 1 ? 'find_order' : 'refund', calls: ['{}'] }
      return reply ?? void response.writeHead(503, { 'retry-after': '0' }).end('{"error":"org-private"}')
    })
    cleanup.defer(provider.close)
    const hold = { at: '###', until: new Promise(() => {}) }
    await using cluster = await serveProcesses({
      count: 3,
      apps: [join(example, 'app.ts')],
      env: { SUPPORT_WEB: folder.path, SHOP_URL: `http://127.0.0.1:${shop.address().port}` },
    })
    const [first] = cluster.nodes
    await first.call('conversation show', { agent: 'support', key: 'ada' })
    const { node } = await first.call('info', { actor: 'support/ada' })
    const owner = cluster.nodes.find(({ name }) => name === node)
    const survivor = cluster.nodes.find((other) => other !== owner)
    await survivor.call('gateway provider set', {
      name: 'p',
      config: { type: 'anthropic', url: provider.url, models: ['chat'] },
    })
    const password = crypto.randomUUID()
    await owner.call('user create', { name: 'ada', id: 'ada', role: ['user'], password })
    await using browser = await launchChromium()
    const page = await browser.newPage()
    const shows = async (text) => {
      await expect
        .poll(
          async () => (await page.locator('article > *, output, [role=alert]').allTextContents()).join('|'),
          { timeout: 90_000 },
        )
        .toBe(text)
    }
    const say = async (text) => {
      await page.getByLabel('Message').fill(text)
      await page.getByRole('button', { name: 'Send' }).click()
    }
    let received = ''
    page.on('websocket', (socket) =>
      socket.on('framereceived', ({ payload }) => (received += String(payload))),
    )

    await page.goto(owner.url)
    await page.getByLabel('Name').fill('ada')
    await page.getByLabel('Password').fill(password)
    await page.getByRole('button', { name: 'Log in' }).click()
    const buffer = Buffer.from('%PDF-1.7'.padEnd(600_000))
    await page
      .getByLabel('Attachment')
      .setInputFiles({ name: 'receipt.pdf', mimeType: 'application/pdf', buffer })
    await say('Refund')
    const start = 'receipt.pdf|Refund|find_order|refund'
    await shows(`${start}|Waiting for approval`)
    await page.reload()
    await shows(`${start}|Waiting for approval`)
    expect(request.includes(buffer.toString('base64'))).toBe(true)
    expect(calls).toEqual(['find_order ada'])
    const staff = survivor.client().entity('support', 'ada')
    const { approval } = (await staff.ask('view')).turns[0]
    await staff.ask('decide', { id: approval.id, isApproved: true, reason: 'probably fraud' })
    await shows(`${start}|The answer is delayed`)
    using watch = staff.watch()
    await eventually(() => expect(JSON.stringify(watch.state.value)).toContain('probably fraud'))
    reply = { text: 'Your money###', hold }
    await shows(`${start}|Your money`)
    await page.reload()
    await shows(`${start}|Your money`)
    stream.write(
      'data: {"type":"content_block_delta","index":0,"delta":{"type":"text_delta","text":" is on"}}\n\n',
    )
    await shows(`${start}|Your money is on`)

    await eventually(async () => {
      const { mirrors } = await survivor.call('mirrors')
      expect(mirrors.filter(({ mirror, held, roots }) => mirror !== null && held === roots)).toHaveLength(3)
    })
    reply = { text: 'It is refunded.' }
    await owner.kill()
    await shows(`${start}|It is refunded.`)
    reply = { text: 'Once upon ###', hold }
    await say('A story')
    await shows(`${start}|It is refunded.|A story|Once upon `)
    await Promise.all([once(stream, 'close'), page.getByRole('button', { name: 'Stop' }).click()])
    reply = { text: 'Bye.' }
    await say('Thanks')
    const whole = `${start}|It is refunded.|A story|Once upon |Thanks|Bye.`
    await shows(whole)
    expect(request).toMatch(/Refunded.*It is refunded.*Once upon.*Thanks/)
    expect(calls).toEqual(['find_order ada', 'refund ada'])
    expect(received).toContain('find_order')
    expect(received).not.toMatch(/probably fraud|org-private|spentUsd/)

    const texts = []
    let text = ''
    for await (const { payload } of survivor.client().entity('support', 'ada').events()) {
      text = text.slice(0, payload.offset) + payload.text
      texts.push(text)
      if (text === 'Bye.') break
    }
    expect(texts).toEqual(expect.arrayContaining(['Your money is on', 'It is refunded.']))
  },
)
