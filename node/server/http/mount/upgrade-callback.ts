// Gives a server of Node.js 24.7 or 24.8 the `shouldUpgradeCallback` of later versions. Only those two need the parser's hook.
import { Server as HttpServer } from 'node:http'
import { Server as HttpsServer } from 'node:https'
import type { EventEmitter } from 'node:events'
import type { IncomingMessage } from 'node:http'

export type HostServer = EventEmitter & { shouldUpgradeCallback?: (request: IncomingMessage) => boolean }

interface Parser {
  onIncoming(request: IncomingMessage & { upgrade: boolean }, keepsAlive: boolean): number
}

/** Leaves a server alone that has the callback, or is no server of `node:http` or `node:https`. */
export function addUpgradeCallback(server: HostServer): void {
  const event =
    server instanceof HttpsServer ? 'secureConnection' : server instanceof HttpServer && 'connection'
  if (server.shouldUpgradeCallback !== undefined || event === false) return
  server.shouldUpgradeCallback = () => server.listenerCount('upgrade') > 0
  server.on(event, ({ parser }: { parser?: Parser | null }) => {
    // An earlier listener may have taken the socket over.
    if (!parser) return
    const onIncoming = parser.onIncoming.bind(parser)
    parser.onIncoming = (request, keepsAlive) => {
      if (request.upgrade && request.method !== 'CONNECT')
        request.upgrade = server.shouldUpgradeCallback?.(request) === true
      return onIncoming(request, keepsAlive)
    }
  })
}
