// Serves an app on its own port and through a mount, each behind a proxy that keeps every byte that clients get.
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import * as net from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Fault, startService } from 'troupe'
import { connect } from 'troupe/client'
import { WebSocket } from 'ws'
import { loginOf } from './closed-app.ts'

export async function serveAllWays(app) {
  const cleanup = new AsyncDisposableStack()
  const data = cleanup.adopt(mkdtempSync(join(tmpdir(), 'troupe-closed-')), (path) =>
    rmSync(path, { recursive: true, force: true }),
  )
  const http = { listen: '127.0.0.1:0', requestsPerSecondMax: 1e9 }
  const service = cleanup.use(await startService({ apps: [app], threads: 0, data, http }))
  const host = createServer()
  // The host application has roles of its own with the names of Troupe's.
  const hostLogin = (id) => ({ ...loginOf(id), roles: [...loginOf(id).roles, 'admin', 'view', 'support'] })
  service.mount(host, { path: '/troupe', authenticate: ({ token }) => token && hostLogin(token) })
  const traffic: Buffer[][] = []

  async function listen(server: net.Server): Promise<number> {
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const sockets = new Set<net.Socket>()
    server.on('connection', (socket) => sockets.add(socket))
    cleanup.defer(() => {
      for (const socket of sockets) socket.destroy()
      server.close()
    })
    return (server.address() as net.AddressInfo).port
  }

  async function proxyTo(port: number): Promise<string> {
    const proxy = net.createServer({ noDelay: true }, (client) => {
      const chunks: Buffer[] = []
      const server = net.connect({ port, host: '127.0.0.1', noDelay: true })
      traffic.push(chunks)
      client.pipe(server.on('data', (chunk) => chunks.push(chunk))).pipe(client)
      client.on('error', () => {}).on('close', () => server.destroy())
      server.on('error', () => client.destroy())
    })
    return `http://127.0.0.1:${await listen(proxy)}`
  }

  const urls = {
    own: await proxyTo(Number(new URL(service.url).port)),
    mount: `${await proxyTo(await listen(host))}/troupe`,
  }

  function as(caller: string, door: keyof typeof urls) {
    const token = caller === 'anonymous' ? undefined : caller
    const headers = { 'content-type': 'application/json', ...(token && { authorization: `Bearer ${token}` }) }
    const url = urls[door]
    return {
      connect: () => cleanup.use(connect(url, { token })),
      /** Resolves with the first value of the response. */
      async post(route: string, body: object) {
        const response = await fetch(`${url}${route}`, {
          method: 'POST',
          headers,
          body: JSON.stringify(body),
        })
        const value = JSON.parse((await response.text()).split('\n')[0])
        if (value.error !== undefined) throw Fault.from(value.error)
        return value
      },
      /** Sends one frame of the room's own protocol. Resolves with the close code, or undefined without an upgrade. */
      async sendFrame(key: string, frame: string): Promise<number | undefined> {
        const options = { headers, perMessageDeflate: false }
        const socket = new WebSocket(`${url.replace('http', 'ws')}/clubs/${key}`, options)
        socket.on('open', () => socket.send(frame))
        return await once(socket, 'close').then(
          ([code]) => code,
          () => undefined,
        )
      },
    }
  }

  return {
    node: service.node,
    as,
    traffic: () => traffic.map((chunks) => Buffer.concat(chunks).toString('latin1')).join('\n'),
    [Symbol.asyncDispose]: () => cleanup.disposeAsync(),
  }
}
