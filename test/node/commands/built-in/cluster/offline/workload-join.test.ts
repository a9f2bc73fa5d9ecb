// `cluster join --via` honours the proxy variables.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { expect, test, vi } from 'vitest'
import { joinTokenFor } from '../../../../../../node/commands/built-in/cluster/offline/workload-join.ts'

async function serve(token: string) {
  const server = createServer((_, response) => response.end(JSON.stringify({ token }))).listen(0, '127.0.0.1')
  await once(server, 'listening')
  return Object.assign(server, { at: `127.0.0.1:${(server.address() as any).port}` })
}

test('goes through the proxy unless NO_PROXY names the host, and never shows its password', async () => {
  await using service = await serve('direct')
  await using proxy = await serve('proxied')
  const tunnels: unknown[] = []
  proxy.on('connect', ({ url }, socket) => {
    tunnels.push(url)
    socket.end('HTTP/1.1 403 Forbidden\r\n\r\n')
  })
  vi.stubEnv('http_proxy', proxy.at)
    .stubEnv('https_proxy', `http://user:secret@${proxy.at}`)
    .stubEnv('no_proxy', 'other')
  expect(await joinTokenFor('a.b.c', `http://${service.at}`)).toBe('proxied')
  await expect(joinTokenFor('a.b.c', `https://${service.at}`)).rejects.toThrow(/^(?!.*secret).*403/)
  expect(tunnels).toEqual([service.at])
  vi.stubEnv('no_proxy', '127.0.0.1')
  expect(await joinTokenFor('a.b.c', `http://${service.at}`)).toBe('direct')
})
