// The `handshake` workload: the rate of mutual TLS handshakes between two processes.
import { dialTls, openTransport } from '../limit/cluster/pipe.ts'
import { makeIdentities } from '../limit/cluster/identity.ts'
import { Subprocess } from './subprocess.ts'
import { perSecond } from '../workload.ts'
import type { BareInput } from './bare-entry.ts'
import type { BarePeer } from '../limit/cluster/pipe.ts'
import type { Identity } from '../limit/cluster/identity.ts'
import type { Repetition, Workload } from '../workload.ts'

/** Handshakes per repetition, and their concurrency. */
const handshakes = 320
const places = 8

/** Opens and closes one connection. */
type Connect = () => Promise<void>

/** Troupe's variant also opens a transport stream, as every wire between nodes does. */
export const handshake: Workload = {
  troupe: () => workload('limit', transportConnector),
  tls: () => workload('tls', tlsConnector),
}

async function workload(
  peer: BarePeer,
  connector: (own: Identity, address: string) => Promise<Connect>,
): Promise<Repetition> {
  const [own, other] = makeIdentities()
  const subprocess = await Subprocess.start({
    entry: 'bare-entry',
    input: { peer, identity: other } satisfies BareInput,
  })
  const connect = await connector(own, await subprocess.next<string>())
  return async () => {
    const startMs = performance.now()
    await Promise.all(
      Array.from({ length: places }, async () => {
        for (let i = 0; i < handshakes / places; i++) await connect()
      }),
    )
    return { 'handshake/rate': perSecond(handshakes, startMs) }
  }
}

async function transportConnector(own: Identity, address: string): Promise<Connect> {
  const transport = await openTransport(own, [])
  const { signal } = new AbortController()
  return async () => {
    const stream = await transport.dial({ addresses: [address] }, 'main', signal)
    const { promise, resolve } = Promise.withResolvers<void>()
    stream.listen({ data: () => undefined, drained: () => undefined, closed: () => resolve() })
    stream.abort(new Error('handshake complete'))
    await promise
  }
}

async function tlsConnector(own: Identity, address: string): Promise<Connect> {
  await Promise.resolve()
  return async () => {
    const socket = await dialTls(own, address)
    socket.on('error', () => undefined)
    socket.destroy()
  }
}
