// A node of `troupe serve --store --nodes`: takes connections from its parent, and reports whether it can serve them.
import { Listener } from '../../server/http/listener.ts'
import { healthReport } from '../../server/http/routes/health-routes.ts'
import type { AddressInfo, Socket } from 'node:net'
import type { Service, ServiceOptions } from '../../service/service-options.ts'

/** The parent's address, as JSON. */
export const sharedAddressVariable = 'TROUPE_SHARED_ADDRESS'
/** A child repeats its status this often, so that the parent notices a blocked one. */
export const statusMs = 250
/** Shorter than the time for which a stopping node still serves after it has closed its port. */
const pollMs = 50

/** A node that is `listening` answers probes, and says why it cannot serve. */
export type ChildStatus = 'closed' | 'listening' | 'ready'

/** @returns a function that starts the service; undefined if this process has a port of its own */
export function sharedPortStarter(
  stopping: AbortSignal,
): ((options: ServiceOptions) => Promise<Service>) | undefined {
  const address = process.env[sharedAddressVariable]
  if (address === undefined) return undefined
  // Processes that this node starts have their own ports.
  Reflect.deleteProperty(process.env, sharedAddressVariable)
  let current: { readonly listener: Listener; service?: Service } | undefined
  process.on('message', (message, socket) => {
    if (message !== 'connection') return
    // Until this arrives, the parent can give the connection to another node.
    process.send?.('taken', () => {})
    if (socket !== undefined) current?.listener.server.emit('connection', socket as Socket)
  })
  reportStatus(() => {
    if (current?.listener.server.listening !== true) return 'closed'
    const { service } = current
    return service !== undefined && !stopping.aborted && healthReport(service.node).status === 'ok'
      ? 'ready'
      : 'listening'
  })
  return async (options) => {
    const listener = await Listener.open(
      { ...options.http, listen: '127.0.0.1:0' },
      JSON.parse(address) as AddressInfo,
    )
    current = { listener }
    const { openService } = await import('../../service/service.ts')
    current.service = await openService(options, undefined, { listener, untilSiblingsDrained })
    return current.service
  }
}

/** Tells the parent that this node's requests have ended. It answers once those of all stopping nodes have. */
function untilSiblingsDrained(): Promise<void> {
  return new Promise((resolve) => {
    process.on('message', (message) => void (message === 'proceed' && resolve())).once('disconnect', resolve)
    process.send?.('drained', (error: Error | null) => void (error && resolve()))
  })
}

function reportStatus(statusOf: () => ChildStatus): void {
  let last = { status: 'closed', atMs: 0 }
  setInterval(() => {
    const [status, atMs] = [statusOf(), performance.now()]
    if (!process.connected || (status === last.status && atMs - last.atMs < statusMs)) return
    last = { status, atMs }
    // If the parent has just ended, this node stops.
    process.send?.({ status }, () => {})
  }, pollMs).unref()
}
