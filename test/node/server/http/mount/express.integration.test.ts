// An Express app with its own session cookie shows live data in Chromium.
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import express from 'express'
import { build } from 'rolldown'
import { expect, test } from 'vitest'
import { startService } from '../../../../../index.ts'
import { hasChromium, launchChromium } from '../../../../support/browser.ts'
import { app, team } from './team-app.ts'
import type { AddressInfo } from 'node:net'

const html = `<!doctype html><output></output><script type="module">
  import { connect } from '/client.js'
  const watch = connect('/troupe').entity('team', 'acme').watch()
  watch.subscribe(() => {
    document.querySelector('output').textContent = watch.state.value ?? watch.state.error?.code
  })
</script>`

test.skipIf(!hasChromium)(
  'shows live data on one port until the user leaves the team or logs out',
  async () => {
    const input = fileURLToPath(new URL('../../../../../node/client/index.ts', import.meta.url))
    const { output } = await build({ input, platform: 'browser', write: false })
    const sessions = new Map<string, { id: string }>()
    const web = express().use(express.json())
    web.get('/', (_, response) => void response.send(html))
    web.get('/client.js', (_, response) => void response.type('js').send(output[0].code))
    web.get('/login/:id', ({ params }, response) => {
      const session = randomUUID()
      sessions.set(session, { id: params.id })
      response.cookie('sid', session, { httpOnly: true, sameSite: 'lax' }).redirect('/')
    })
    await using server = web.listen(0, '127.0.0.1')
    await once(server, 'listening')
    await using service = await startService({
      apps: [app],
      temporary: true,
      threads: 0,
      http: { listen: '127.0.0.1:0' },
    })
    service.mount(server, {
      path: '/troupe',
      authenticate: ({ cookies }) => sessions.get(cookies['sid'] ?? ''),
    })

    const host = `127.0.0.1:${(server.address() as AddressInfo).port}`
    const contacted = new Set<string>()
    await using browser = await launchChromium()
    const visit = async (path: string) => {
      const page = await browser.newPage()
      const frames: string[] = []
      page.on('request', (request) => contacted.add(new URL(request.url()).host))
      page.on('websocket', (socket) => {
        contacted.add(new URL(socket.url()).host)
        socket.on('framereceived', ({ payload }) => frames.push(String(payload)))
      })
      await page.goto(`http://${host}${path}`)
      return { frames, shows: (text: string) => page.getByText(text, { exact: true }).waitFor() }
    }
    const [ada, bob, visitor] = await Promise.all([visit('/login/ada'), visit('/login/bob'), visit('/')])
    await Promise.all([ada.shows('ada:'), bob.shows('bob:'), visitor.shows('auth-required')])
    const acme = service.node.entity(team, 'acme')
    await acme.ask('add', 'plans')
    await Promise.all([ada.shows('ada: plans'), bob.shows('bob: plans')])

    await acme.ask('remove', 'bob')
    await bob.shows('access-denied')
    await acme.ask('add', 'secret')
    await ada.shows('ada: plans,secret')
    sessions.clear()
    await ada.shows('auth-required')
    expect(bob.frames.join()).toContain('plans')
    expect(bob.frames.join()).not.toContain('secret')
    expect([...contacted]).toEqual([host])
  },
)
