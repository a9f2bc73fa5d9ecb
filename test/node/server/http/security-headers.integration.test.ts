// The security headers of an app's routes, and the two ways to change them.
import { defineApp, startService } from 'troupe'
import { afterAll, beforeAll, expect, test } from 'vitest'

const config = { role: 'public' } as const
const framed = { xFrameOptions: { action: 'deny' } } as const
const app = defineApp({
  name: 'pages',
  routes(http) {
    http.get('/default', { config }, () => 'ok')
    http.get('/none', { config, helmet: false }, () => 'ok')
    http.get('/own', { config, helmet: framed }, () => 'ok')
    const directives = { defaultSrc: [(request) => `https://${request.headers['x-site']}`] }
    http.get('/computed', { config, helmet: { contentSecurityPolicy: { directives } } }, () => 'ok')
    for (const [name, helmet] of Object.entries({ default: undefined, none: false, own: framed } as const))
      http.get(`/${name}/late`, { config, ...(helmet !== undefined && { helmet }) }, (_, reply) => {
        reply.helmet({ referrerPolicy: { policy: 'origin' } })
        return 'ok'
      })
    http.get('/raw', { config }, (_, reply) => void reply.hijack().raw.end('ok'))
  },
})

let service: Awaited<ReturnType<typeof startService>>
beforeAll(async () => {
  service = await startService({ temporary: true, threads: 0, apps: [app], http: { port: 0 } })
})
afterAll(() => service.stop())

const policy = expect.stringContaining("default-src 'self'")

test.each([
  ['/default', policy, 'SAMEORIGIN', 'same-origin'],
  ['/raw', policy, 'SAMEORIGIN', 'same-origin'],
  ['/none', null, null, null],
  ['/own', policy, 'DENY', 'same-origin'],
  ['/computed', expect.stringContaining('default-src https://a.example'), 'SAMEORIGIN', 'same-origin'],
  ['/default/late', policy, 'SAMEORIGIN', 'origin'],
  ['/none/late', policy, 'SAMEORIGIN', 'origin'],
  ['/own/late', policy, 'DENY', 'origin'],
])('%s has its headers', async (path, ...expected) => {
  for (const method of path === '/raw' ? ['GET'] : ['GET', 'HEAD']) {
    const { status, headers } = await fetch(service.url + path, {
      method,
      headers: { 'x-site': 'a.example' },
    })
    const names = [
      'content-security-policy',
      'x-frame-options',
      'referrer-policy',
      'strict-transport-security',
    ]
    expect([status, ...names.map((name) => headers.get(name))]).toEqual([200, ...expected, null])
  }
})
