// A TCP proxy in the role of a load balancer: the demo's address keeps working when a node is killed.
import { connect, createServer } from 'node:net'
import { once } from 'node:events'
import { pipeline } from 'node:stream'
import type { AddressInfo } from 'node:net'

/** @param target the loopback port of a running node */
export async function startProxy(
  port: number,
  target: () => number | undefined,
  signal: AbortSignal,
): Promise<string> {
  const server = createServer({ noDelay: true }, (client) => {
    const nodePort = target()
    if (nodePort === undefined) client.destroy()
    // A broken connection is the client's to retry.
    else pipeline(client, connect({ port: nodePort, host: '127.0.0.1', noDelay: true }), client, () => {})
  })
  await once(server.listen({ port, host: '127.0.0.1', signal }), 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}
