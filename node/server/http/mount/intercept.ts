// Takes requests from a server before its listeners see them, so that no framework parses their bodies or answers too.
import { configInvalid } from '../../../apps/app-config.ts'
import { isWebSocket } from '../listener.ts'
import { addUpgradeCallback } from './upgrade-callback.ts'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import type { HostServer } from './upgrade-callback.ts'

export interface Interceptor {
  matches(request: IncomingMessage): boolean
  request(request: IncomingMessage, response: ServerResponse): void
  upgrade(request: IncomingMessage, connection: Duplex, head: Buffer): void
}

const requestEvents = new Set<unknown>(['request', 'checkContinue', 'upgrade'])

/**
 * Node.js emits an upgrade only if it has a listener. This one is present just for that moment, because servers
 * treat their other upgrades according to the number of listeners.
 */
function placeholder(): void {}

/** @throws {Fault} `config-invalid` */
export function intercept(server: HostServer, interceptor: Interceptor): void {
  addUpgradeCallback(server)
  const shouldUpgrade = server.shouldUpgradeCallback?.bind(server)
  if (shouldUpgrade === undefined) {
    const problem =
      'expected a node:http or node:https server, such as the result of app.listen() in Express or app.server in Fastify'
    throw configInvalid('mount.server', problem, {})
  }
  server.shouldUpgradeCallback = (request) => {
    if (!interceptor.matches(request)) return shouldUpgrade(request)
    if (isWebSocket(request)) server.off('upgrade', placeholder).on('upgrade', placeholder)
    return isWebSocket(request)
  }
  const emit = server.emit.bind(server)
  server.emit = (event: string | symbol, ...args: unknown[]): boolean => {
    const [request, response] = args as [IncomingMessage, ServerResponse]
    if (!requestEvents.has(event) || !interceptor.matches(request)) return emit(event, ...args)
    if (event === 'upgrade') {
      server.off('upgrade', placeholder)
      interceptor.upgrade(...(args as Parameters<Interceptor['upgrade']>))
    } else {
      if (event === 'checkContinue') response.writeContinue()
      interceptor.request(request, response)
    }
    return true
  }
}
