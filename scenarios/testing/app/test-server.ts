// A node's real HTTP API and routes, without a port and with the test in place of the login.
import { Authenticator } from '../../../node/server/http/login/authenticator.ts'
import { openHttpServer } from '../../../node/server/http/http-server.ts'
import type { RequestListener } from 'node:http'
import type { Caller } from '../../../node/commands/framework/access.ts'
import type { Listener } from '../../../node/server/http/listener.ts'
import type { Node } from '../../../node/node.ts'

export interface TestServer {
  onRequest: RequestListener
  onUpgrade: Parameters<Listener['serveUpgrades']>[0]
}

export type Authenticate = (token: string) => Caller | undefined | Promise<Caller | undefined>

/** Its administrator token is one that no request can carry. */
export function testAuthenticator(node: Node, authenticate: Authenticate): Authenticator {
  return new Authenticator(
    { provider: { authenticate } } as never,
    '\0',
    new Set() as never,
    node.runtime.host.clock,
  )
}

export async function openTestServer(node: Node, authenticate: Authenticate): Promise<TestServer> {
  const server: Partial<TestServer> = {}
  const listener = {
    url: 'http://localhost',
    stopping: new AbortController().signal,
    streamsEnding: new AbortController().signal,
    socketStreams: 0,
    counts: { active: 0 },
    serve: (handler: TestServer['onRequest']) => (server.onRequest = handler),
    serveUpgrades: (handler: TestServer['onUpgrade']) => (server.onUpgrade = handler),
  }
  await openHttpServer({
    node,
    options: {},
    version: 'test',
    listener: listener as unknown as Listener,
    authenticator: testAuthenticator(node, authenticate),
    origins: () => [],
    frontEnd: undefined,
  })
  return server as TestServer
}
