// React's hooks and the page's connection, in Chromium.
import { fetchClient } from 'troupe/client'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { hasChromium, launchChromium } from '../../support/browser.ts'
import { serveInProcess } from '../../support/serve.ts'
import { badLink } from './bad-link.ts'
import { app, card, room } from './cards-app.ts'
import { openCardPage } from './open-card-page.ts'

describe.skipIf(!hasChromium)('a page', () => {
  const cleanup = new AsyncDisposableStack()
  let service, link, page
  beforeAll(async () => {
    service = cleanup.use(await serveInProcess({ apps: [app] }))
    link = cleanup.use(await badLink(service.url))
    page = await openCardPage(cleanup.use(await launchChromium()), link.url)
  })
  afterAll(() => cleanup.disposeAsync())
  const valuesOf = (...args) => page.evaluate(`cards.valuesOf(...${JSON.stringify(args)})`)

  test('makes a hook that joins a shared watch live only with all earlier writes', async () => {
    for (const title of ['1', '2', '3', '4']) {
      await service.node.entity(card, 'a').ask('rename', title)
      expect((await valuesOf('useRead', 'whole card')).at(-1).title).toBe(title)
    }
  })

  test('tells inputs apart by the order of their keys', async () => {
    for (const sort of [
      { a: 1, b: 1 },
      { b: 1, a: 1 },
    ])
      expect((await valuesOf('useRead', 'columns', { sort })).at(-1)).toEqual(Object.keys(sort))
  })

  test('shows an initial value only to its user, unless it names none', async () => {
    const initial = await fetchClient(service.url, { token: 'ada' }).view('card', 'b')
    const firstWith = async (given) => (await valuesOf('useEntity', 'card', 'b', { initial: given }))[0]
    expect(await firstWith(initial)).toEqual(initial.value)
    await page.evaluate(`cards.client.setToken('bob')`)
    expect(await firstWith(initial)).toBeUndefined()
    expect(await firstWith({ ...initial, caller: undefined })).toEqual(initial.value)
  })

  test('ignores an initial value that was first rendered before its user signed in', async () => {
    const initial = await fetchClient(service.url, { token: 'cy' }).view('card', 'd')
    await page.evaluate(`window.initial = ${JSON.stringify(initial)}`)
    const first = async () =>
      (await page.evaluate(`cards.valuesOf('useEntity', 'card', 'd', { initial })`))[0]
    expect(await first()).toBeUndefined()
    await page.evaluate(`cards.client.setToken('cy')`)
    await valuesOf('useEntity', 'card', 'd')
    expect(await first()).toBeUndefined()
  })

  test("keeps a skipped seat's secret for its user", async () => {
    await page.evaluate(`cards.seat('code').then((seat) => void (window.seat = seat))`)
    for (const token of ['ada', 'ada.2', undefined, 'bob', 'ada']) {
      await page.evaluate(`cards.client.setToken(${JSON.stringify(token)}), seat.setKey('skipped')`)
      await page.getByText('seat live').waitFor()
      await page.evaluate('seat.setKey(undefined)')
      await page.getByText('seat loading').waitFor()
    }
    expect(await service.node.entity(room, 'skipped').ask('joins')).toEqual([
      'ada code',
      'ada code',
      'anonymous undefined',
      'bob undefined',
      'ada code',
    ])
  })

  test.each([`dispatchEvent(new Event('online'))`, `document.dispatchEvent(new Event('visibilitychange'))`])(
    'notices a dead connection soon after %s',
    async (wake) => {
      await valuesOf('useEntity', 'card', 'c')
      link.hold()
      const failure = await page.evaluate(
        `${wake}, cards.client.call('whole card').catch(({ message }) => message)`,
      )
      expect(failure).toContain('no heartbeat for 4000 ms')
    },
  )
})
