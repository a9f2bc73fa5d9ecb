// One server of the gateway benchmark: a bare proxy, or the gateway with a limited key and a journal on disk.
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { startService } from 'troupe'
import type { AddressInfo } from 'node:net'

const [peer, url = '', data = ''] = process.argv.slice(2)
process.on('disconnect', () => process.exit())
process.on('message', () => process.send?.(process.resourceUsage()))

if (peer === 'troupe') {
  const targets = [{ provider: 'local', model: 'm', price: { input: 1, output: 1 } }]
  const config = { gateway: { providers: { local: { url } }, models: { m: { targets } } } }
  const service = await startService({ apps: ['gateway'], config, data, threads: 1, http: { listen: '0' } })
  const created = await service.node.apps.call('gateway key create', {
    name: 'bench',
    budget: 1e6,
    rpm: 1e8,
    cache: 'off',
  })
  process.send?.({ ...(created as object), url: service.url })
} else {
  const server = createServer((incoming, outgoing) => {
    const upstream = request(url, { method: 'POST', headers: incoming.headers }, (response) =>
      response.pipe(outgoing.writeHead(200, response.headers)),
    )
    incoming.pipe(upstream.on('error', () => outgoing.destroy()))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  process.send?.({ key: '', url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` })
}
