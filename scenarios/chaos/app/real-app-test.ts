// Runs an app's setup, workload and check in this process, against nodes that are real processes.
import { AsyncLocalStorage } from 'node:async_hooks'
import { mkdir, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { WebSocket } from 'ws'
import { systemPlatform } from '../../../node/client/platform.ts'
import { seededRandom } from '../../../runtime/contracts/random.ts'
import { awaitedDelayMs, failureOf, workloadOvertimeMs } from '../../testing/app/app-test.ts'
import { fetchOver, readRequest, writeResponse } from '../../testing/app/http-messages.ts'
import { unexpected } from '../../testing/app/node-work.ts'
import { ServiceTable } from '../../testing/app/service-table.ts'
import { TestUsers } from '../../testing/app/test-users.ts'
import { siblingModuleUrl } from '../members/program-args.ts'
import { onlySimulated, remoteNode } from './remote-node.ts'
import { callListener, TestSockets } from './test-sockets.ts'
import type { Respond } from '../../testing/app/service-table.ts'
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import type { Node } from '../../../node/node.ts'
import type { AppSimulation, AppTest } from '../../testing/app/app-test.ts'
import type { NodeWork, Problem } from '../../testing/app/node-work.ts'

const restTimeoutMs = 180_000
const pollMs = 500
/** Real processes cannot move their date, so a skip waits, up to this long. */
const longestSkipMs = 120_000

export interface RealRun {
  readonly nodes: readonly string[]
  /** Default: a stand-in that forwards to the first node. */
  readonly node?: Node
  readonly seed: string | number
  /** Injects faults, and resolves when the cluster has recovered. */
  disrupt(workloadEnded: AbortSignal): Promise<unknown>
}

export class RealAppTest implements Disposable {
  /** What each node must load, and its configuration. */
  readonly module: string
  readonly config: Record<string, unknown>
  readonly #test: AppTest
  readonly #sockets: TestSockets
  readonly #services = new ServiceTable((problem) => void this.#problems.add(problem))
  readonly #problems = new Set<string>()
  readonly #users = new TestUsers(
    () => ({
      ...systemPlatform,
      openSocket: (url) =>
        new WebSocket(url, { createConnection: () => this.#connect() }).on('error', () => undefined) as never,
    }),
    ({ url, protocols, headers }) =>
      new WebSocket(url, [...protocols], { headers, createConnection: () => this.#connect() }).on(
        'error',
        () => undefined,
      ),
  )
  #nodes: readonly string[] = []
  #connections = 0
  readonly #isInService = new AsyncLocalStorage<boolean>()
  /** The test's HTTP requests, and the sleeps of its services. */
  #outsideWork = 0

  private constructor(test: AppTest, folder: string) {
    this.#test = test
    this.#sockets = new TestSockets(folder)
    this.module = pathToFileURL(join(folder, 'apps.mjs')).href
    this.config = { [test.app.name]: test.options.config ?? {} }
  }

  /** Call before the nodes start. @param parent a temporary folder, which the caller removes */
  static async open(test: AppTest, parent: string): Promise<RealAppTest> {
    const folder = join(parent, 'app')
    const opened = new RealAppTest(test, folder)
    await mkdir(folder, { recursive: true, mode: 0o700 })
    // Only a module reaches the worker threads too.
    await writeFile(
      new URL(opened.module),
      `import { appsUnderTest } from ${JSON.stringify(siblingModuleUrl('../app/node-entry'))}\n` +
        `export const { app, identity } = await appsUnderTest(...${JSON.stringify([test.url, folder])})\n`,
    )
    await opened.#listen()
    return opened
  }

  /** Whether a request of the test is under way. */
  get isWorking(): boolean {
    return this.#outsideWork > 0 || this.#users.hasPendingWrites
  }

  async untilServing(nodes: readonly string[]): Promise<void> {
    this.#nodes = nodes
    await this.#askAll('ready')
  }

  /** Returns what went wrong. */
  async run({ nodes, seed, disrupt, node = this.#firstNode() }: RealRun): Promise<string[]> {
    await this.untilServing(nodes)
    const { options } = this.#test
    const tools = this.#toolsOf(seed)
    let state: unknown
    let failure = await inTime(
      'setup',
      failureOf('setup', async () => (state = await options.setup?.({ ...tools, node }))),
    )
    if (failure !== undefined) return [failure, ...this.#problems]
    const ended = new AbortController()
    const working = failureOf('workload', () => options.workload({ ...tools, state })).finally(() =>
      ended.abort(),
    )
    await disrupt(ended.signal)
    failure = await inTime('workload', working)
    await this.#settle().catch((error: unknown) =>
      this.#problems.add(`a node does not answer: ${String(error)}`),
    )
    failure ??= await inTime(
      'check',
      failureOf('check', () => options.check?.({ ...tools, node, state })),
    )
    return [...this.#problems, ...(failure === undefined ? [] : [failure])]
  }

  [Symbol.dispose](): void {
    this.#users[Symbol.dispose]()
    this.#sockets[Symbol.dispose]()
  }

  #askAll(method: string): Promise<unknown[]> {
    return Promise.all(this.#nodes.map((name) => this.#sockets.call(`${name}.control`, method)))
  }

  #firstNode(): Node {
    return remoteNode((method, ...args) => this.#sockets.call(`${this.#nodes[0]}.control`, method, ...args))
  }

  #toolsOf(seed: string | number): AppSimulation {
    return {
      as: (user) => this.#users.clientOf(user) as never,
      request: async (path, init) =>
        await this.#track(fetchOver(() => this.#connect(), this.#users.requestOf(path, init))),
      service: (origin: unknown, respond?: unknown) => {
        if (String(origin).startsWith('tcp:'))
          throw onlySimulated('a TCP service', 'Start a real server in setup instead, and add --loopback.')
        if (typeof origin !== 'string' || respond === undefined)
          throw onlySimulated(
            'service(fn)',
            'Let the app call it over HTTP, and use service(origin, respond).',
          )
        this.#services.set(origin, (request) => this.#isInService.run(true, respond as Respond, request))
        return undefined as never
      },
      random: seededRandom(seed).fork('workload'),
      sleep: (ms) => this.#sleep(ms),
      skip: (ms) => this.#skip(ms),
    }
  }

  #sleep(ms: number): Promise<void> {
    // A service that repeats a webhook for ever must not keep this process alive.
    const slept = sleep(ms, undefined, { ref: false })
    return this.#isInService.getStore() === true && ms <= awaitedDelayMs ? this.#track(slept) : slept
  }

  async #skip(ms: number): Promise<void> {
    if (ms > longestSkipMs)
      throw onlySimulated(
        `a skip of more than ${longestSkipMs / 1_000} s`,
        "It waits in real time there, so shorten the app's periods through the option config.",
      )
    await this.#sleep(ms)
  }

  #track<T>(work: Promise<T>): Promise<T> {
    this.#outsideWork++
    return work.finally(() => this.#outsideWork--)
  }

  /** Connections go to the nodes in turn, as through a load balancer. */
  #connect(): Socket {
    return this.#sockets.connect(`${this.#nodes[this.#connections++ % this.#nodes.length]}.http`)
  }

  async #listen(): Promise<void> {
    const calls = callListener({
      authenticate: (token: string) => this.#users.authenticate(token),
      report: (problem: string) => void this.#problems.add(problem),
    })
    const services = createServer((incoming, outgoing) => {
      this.#respond(incoming)
        .then((response) => writeResponse(response, outgoing))
        .catch(() => outgoing.destroy())
    })
    await this.#sockets.serve('test', createServer(calls))
    await this.#sockets.serve('services', services)
  }

  async #respond(incoming: IncomingMessage): Promise<Response> {
    const { origin, href } = new URL(incoming.url ?? '')
    const respond = this.#services.find(origin)
    if (respond !== undefined) return await respond(await readRequest(href, incoming))
    this.#problems.add(`the app called ${origin}: answer it with service() in setup`)
    return new Response(null, { status: 502 })
  }

  /** Waits until no node or service has work twice in a row, and records the work that is stuck or does not end. */
  async #settle(): Promise<void> {
    for (let [quiet, waitedMs] = [0, 0]; quiet < 2; waitedMs += pollMs) {
      await sleep(pollMs)
      const busy = ((await this.#askAll('work')) as NodeWork[]).find((work) => work.busy)?.busy
      const awaitsService = this.#outsideWork > 0 && waitedMs <= awaitedDelayMs
      quiet = busy === undefined && !awaitsService ? quiet + 1 : 0
      if (busy === undefined || waitedMs < restTimeoutMs) continue
      this.#problems.add(`${busy} has unfinished work ${restTimeoutMs / 1_000} s after the workload`)
      break
    }
    const problems = (await this.#askAll('problems')).flat() as Problem[]
    for (const text of unexpected(problems, this.#test.options.allowStuck)) this.#problems.add(text)
  }
}

function inTime(name: string, failure: Promise<string | undefined>): Promise<string | undefined> {
  const late = `the ${name} has not ended after ${workloadOvertimeMs / 1_000} s without faults`
  return Promise.race([failure, sleep(workloadOvertimeMs, late, { ref: false })])
}
