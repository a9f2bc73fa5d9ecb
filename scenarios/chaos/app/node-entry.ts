// The part of an app's test that runs in each real node: it serves the test's users, and sends the app's HTTP requests
// to the test's services.
import { createServer } from 'node:http'
import { defineApp } from '../../../node/apps/app.ts'
import { SystemClock } from '../../../node/platform/system/system-clock.ts'
import { patchFetchDispatcher, patchHttpAgents } from '../../sim/substitutes/outgoing-http.ts'
import { secondReleaseVariable } from '../../testing/app/roll-release.ts'
import { loadAppTest } from '../../testing/app/app-test.ts'
import { fetchOver } from '../../testing/app/http-messages.ts'
import { watchTransactions } from '../../testing/app/node-work.ts'
import { openTestServer } from '../../testing/app/test-server.ts'
import { controlMethods } from './remote-node.ts'
import { callListener, TestSockets } from './test-sockets.ts'
import type { App } from '../../../node/apps/app.ts'
import type { Caller } from '../../../node/commands/framework/access.ts'
import type { Node } from '../../../node/node.ts'

/** Runs once in each thread. Returns the app of the module, and the app that stands for its login. */
export async function appsUnderTest(url: string, folder: string): Promise<{ app: App; identity: App }> {
  const undo = new DisposableStack()
  const sockets = undo.use(new TestSockets(folder))
  const clock = new SystemClock()
  const send = (request: Request): Promise<Response> =>
    fetchOver(() => sockets.connect('services'), request, request.url)
  patchHttpAgents(undo, send, () => clock)
  patchFetchDispatcher(undo, send)
  const {
    app: first,
    options: { badRelease },
  } = await loadAppTest(url)
  const app = secondReleaseVariable in process.env && typeof badRelease === 'object' ? badRelease : first
  const identity = defineApp({
    name: 'identity',
    start: ({ node }) => serveTest(node, sockets),
    // A scenario's own node shares its process with whatever runs next.
    stop: ({ node }) => node.name === 'stage' && undo.dispose(),
  })
  return { app, identity }
}

async function serveTest(node: Node, sockets: TestSockets): Promise<void> {
  const report = (problem: string): void =>
    void sockets.call('test', 'report', problem).catch(() => undefined)
  const authenticate = (token: string): Promise<Caller> =>
    sockets.call('test', 'authenticate', token) as Promise<Caller>
  watchTransactions(node, report)
  // The routes of the other apps exist only once those have started.
  const serving = node.apps
    .start()
    .then(async () => {
      const { onRequest, onUpgrade } = await openTestServer(node, authenticate)
      await sockets.serve(`${node.name}.http`, createServer(onRequest).on('upgrade', onUpgrade))
    })
    .catch((error: unknown) => report(`${node.name} cannot serve the app: ${String(error)}`))
  const methods = { ...controlMethods(node), ready: () => serving }
  await sockets.serve(`${node.name}.control`, createServer(callListener(methods)))
}
