// One Node.js server of the gateway benchmark: a bare proxy, Portkey, or Troupe with a limited key and a journal on disk.
import { once } from 'node:events'
import { Server, createServer, request } from 'node:http'
import { pathToFileURL } from 'node:url'
import type { AddressInfo } from 'node:net'

/** `path` is Troupe's data folder, or Portkey's start script. */
const [peer, path = '', ...upstreams] = process.argv.slice(2)
process.on('disconnect', () => process.exit())

async function announce(server: Server): Promise<void> {
  await once(server, 'listening')
  process.send?.({ key: 'none', url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` })
}

if (peer === 'troupe') {
  const { startService } = await import('troupe')
  const providers = Object.fromEntries(upstreams.map((url, index) => [`p${index}`, { url }]))
  const targets = Object.keys(providers).map((provider) => ({
    provider,
    model: 'm',
    price: { input: 1, output: 1 },
  }))
  const config = { gateway: { providers, models: { m: { targets } } } }
  const service = await startService({ apps: ['gateway'], config, data: path, http: { listen: '0' } })
  const created = await service.node.apps.call('gateway key create', {
    name: 'bench',
    budget: 1e6,
    rpm: 1e8,
    cache: 'off',
  })
  process.send?.({ ...(created as object), url: service.url })
} else if (peer === 'portkey') {
  // Portkey has no option for its address, and would listen on every interface.
  Server.prototype.listen = function listenOnLoopback(this: Server) {
    Reflect.deleteProperty(Server.prototype, 'listen')
    void announce(this.listen(0, '127.0.0.1'))
    return this
  }
  process.argv.splice(2, Infinity, '--headless')
  await import(pathToFileURL(path).href)
} else {
  const url = new URL(`${upstreams[0]}/chat/completions`)
  const server = createServer((incoming, outgoing) => {
    const upstream = request(url, { method: 'POST', headers: incoming.headers }, (response) =>
      response.pipe(outgoing.writeHead(200, response.headers)),
    )
    incoming.pipe(upstream.on('error', () => outgoing.destroy()))
  })
  await announce(server.listen(0, '127.0.0.1'))
}
