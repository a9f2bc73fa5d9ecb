// Bugs in the login of the user's own server.
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { createServer } from 'node:http'
import { startService } from 'troupe'
import { expect, onTestFinished, test } from 'vitest'
import { app } from './buggy-app.ts'

test("publishes a bug in a mount's authenticate, and gives the visitor only its reference", async () => {
  const reports = []
  const listener = (report) => reports.push(report)
  subscribe('troupe:bug', listener)
  onTestFinished(() => void unsubscribe('troupe:bug', listener))
  const error = new TypeError('private')
  await using service = await startService({
    apps: [app],
    temporary: true,
    threads: 0,
    http: { listen: '127.0.0.1:0' },
  })
  const mount = service.mount(createServer(), { path: '/troupe', authenticate: () => Promise.reject(error) })
  const fault = await mount
    .readerFor({ cookie: 'sid=1' })
    .view('shelf', 'a')
    .catch((thrown) => thrown)
  expect(reports).toEqual([{ error, code: 'request-failed', reference: fault.details.reference }])
  expect(JSON.stringify(fault)).not.toContain('private')
})
