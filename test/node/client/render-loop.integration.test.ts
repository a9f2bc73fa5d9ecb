// Hooks whose arguments change, in components that render nothing, so that they need no browser.
import { setTimeout as sleep } from 'node:timers/promises'
import { createElement, useState } from 'react'
import { createRoot } from 'react-dom/client'
import { usePages, useQuery } from 'troupe/react'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { serveInProcess } from '../../support/serve.ts'
import { app, card } from './cards-app.ts'

const service = await serveInProcess({ apps: [app] })
afterAll(() => service.stop())
await service.node.entity(card, 'a').ask('rename', 'z')
const client = service.client()

function mount(useHook: (input: any) => any, initial?: unknown) {
  vi.stubGlobal('window', { HTMLIFrameElement: Date })
  const seen = { states: [] as any[], set: (_: unknown) => {} }
  function Component() {
    const [input, set] = useState(initial)
    seen.set = set
    seen.states.push(useHook(input))
    return null
  }
  const ownerDocument = { nodeType: 9, addEventListener() {} }
  const root = createRoot({ nodeType: 1, tagName: 'DIV', ownerDocument, addEventListener() {} } as any)
  root.render(createElement(Component))
  onTestFinished(() => root.unmount())
  return seen
}

const after = (text: unknown) => ({ where: { title: { gt: `${text}` } } })

test('fails a query that differs in each render, names the field, and recovers once it is stable', async () => {
  using watchQuery = vi.spyOn(client, 'watchQuery')
  const seen = mount((fixed) => [
    useQuery(client, 'card', after(fixed ?? Date.now())),
    useQuery(client, 'card', after(fixed ?? Math.random())),
  ])
  await expect.poll(() => seen.states.at(-1)?.map(({ status }) => status)).toEqual(['failed', 'failed'])
  expect(seen.states.at(-1)[0].error.message).toContain('"where.title.gt"')
  await sleep(500)
  const renders = seen.states.length
  await sleep(500)
  expect(seen.states).toHaveLength(renders)
  expect(watchQuery.mock.calls.length).toBeLessThan(60)
  seen.set('a')
  await expect.poll(() => seen.states.at(-1).map(({ value }) => value?.rows.length)).toEqual([1, 1])
})

test.for([0, 3, 30])('follows a slider that moves every %d ms', async (pauseMs) => {
  const seen = mount((position) => useQuery(client, 'card', after(position)), 0)
  for (let position = 1; position <= 60; position++) {
    await sleep(pauseMs)
    seen.set(position)
  }
  await sleep(50)
  await expect.poll(() => seen.states.at(-1).status).toBe('live')
  expect(seen.states.map(({ status }) => status)).not.toContain('failed')
})

test('usePages compares data by value, and other dependencies by identity', async () => {
  const watch = vi.fn<(page: object) => any>((page) => client.watchQuery('card', { limit: 5, ...page }))
  const others = [Symbol('filter'), new URLSearchParams()]
  const seen = mount(({ filter }) => usePages(client, watch, [{ inline: true }, filter, ...others]), {
    filter: Math.abs,
  })
  await expect.poll(() => seen.states.at(-1)?.value).toHaveLength(1)
  const opened = watch.mock.calls.length
  seen.set({ filter: Math.abs })
  await sleep(100)
  expect(watch).toHaveBeenCalledTimes(opened)
  seen.set({ filter: Math.sign })
  await expect.poll(() => watch.mock.calls.length).toBeGreaterThan(opened)
})
