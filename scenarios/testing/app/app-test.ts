// The test of an app, as its author writes it once for the simulator, the chaos harness and scenarios.
import { App, defineApp } from '../../../node/apps/app.ts'
import { importUserModule } from '../../../node/platform/modules/module-hooks.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { mayRetry } from '../../../runtime/protocol/outage.ts'
import type { Socket } from 'node:net'
import type { TypedClient } from '../../../node/client/app-types.ts'
import type { Caller } from '../../../node/commands/framework/access.ts'
import type { Node } from '../../../node/node.ts'
import type { Random } from '../../../runtime/contracts/random.ts'

export interface AppSimulation<A extends App = App> {
  /** The client of a logged-in user, or without one an anonymous client. New roles or attributes replace the user's old ones. With `tenant`, it is a token of that tenant. */
  as(
    this: void,
    user?: string | (Pick<Caller, 'id'> & Partial<Pick<Caller, 'roles' | 'attributes' | 'tenant'>>),
  ): TypedClient<A> & SocketOpener
  /** Sends an HTTP request to a path of the app, anonymously or `as` a user. Rejects like `fetch` if the node fails. */
  request(
    this: void,
    path: string,
    init?: RequestInit & { readonly as?: Parameters<AppSimulation['as']>[0] },
  ): Promise<Response>
  /** Answers the app's `net.connect`. Connections are delayed and split at any byte; faults refuse and break them. */
  service<Address extends `tcp://${string}`>(
    this: void,
    // An address of the type `any` is an HTTP origin.
    address: unknown extends Address ? never : Address,
    accept: (socket: Socket) => unknown,
  ): void
  /** Answers the app's HTTP requests to an origin. Faults delay them, fail them, or lose their replies. */
  service(this: void, origin: string, respond: (request: Request) => Response | Promise<Response>): void
  /** The same for a service that the app calls as a function. */
  service<P extends unknown[], R>(this: void, run: (...args: P) => R): (...args: P) => Promise<Awaited<R>>
  readonly random: Random
  /** Waits in virtual time. */
  sleep(this: void, ms: number): Promise<void>
  /** Moves the date on, and runs the durable timers and sleeping workflows that become due. Volatile timers stay. */
  skip(this: void, ms: number): Promise<void>
}

export interface SimulateAppOptions<A extends App = App, S = undefined> {
  /** Runs before the faults, for each seed. What it returns is the `state` of the other two. */
  setup?(simulation: AppSimulation<A> & { readonly node: Node }): S | Promise<S>
  /**
   * Runs during the faults, and must end within five virtual minutes after them. Time passed with `skip` does not
   * count.
   */
  workload(simulation: AppSimulation<A> & { readonly state: S }): unknown
  /**
   * Runs once the cluster has recovered, no step is running and the services' own delays of up to a minute have passed.
   * Throw to fail.
   */
  check?(simulation: AppSimulation<A> & { readonly node: Node; readonly state: S }): unknown
  /** Default 10. */
  readonly seeds?: number
  /** The first seed. Default 1. */
  readonly from?: number
  /** The numbers of the faults to inject, from a failure's report. Default: all. */
  readonly only?: readonly number[]
  /**
   * The next version, to which nodes are upgraded one at a time. In `check`, `node.entity` accepts a definition of
   * either version.
   */
  readonly newer?: App
  /**
   * True adds a fault: a handler of an entity or a step throws for a while, and is then fixed. A second release of the
   * app is instead rolled out to all nodes and back. Default false. With a release, each odd seed replaces the nodes
   * one by one while the workload runs. No node fails in those seeds, but clients still lose connections, so the
   * workload must repeat a failed query. A release cannot be combined with `newer`.
   */
  readonly badRelease?: boolean | App
  /**
   * Entity types or paths that may end with stuck work, paused by a bug, in a crash loop or, for a type, unindexed.
   * Default: none. For such an entity, `skip` neither waits nor stops at its other timers, so those timers may fire
   * late.
   */
  readonly allowStuck?: readonly string[]
  /** The app's configuration. */
  readonly config?: unknown
  /** For how long faults are injected, in virtual time. Default 15,000. */
  readonly troubleMs?: number
  /** Real time for finding the fewest faults. Default 30,000. */
  readonly shrinkMs?: number
}

export interface AppTest {
  /** The URL of its module. */
  readonly url: string
  readonly app: App
  readonly options: SimulateAppOptions<App, unknown>
}

/** Satisfies an app that requires the identity app, since `as` stands for the login. */
export const identityStub: App = defineApp({ name: 'identity' })

/** How long a workload may go on after the faults. */
export const workloadOvertimeMs = 300_000

/** A skip and the check wait for a service's own delays up to this long, such as the delay before a webhook. */
export const awaitedDelayMs = 60_000

/** Imports a module that exports an app and the options of `simulateApp`. @throws {Fault} `file-unloadable` */
export async function loadAppTest(url: string): Promise<AppTest> {
  const module: unknown = await importUserModule(url).catch((error: unknown) => {
    throw Fault.wrap(error, 'file-unloadable', `Cannot load ${url}`)
  })
  const values = [...new Set<unknown>(Object.values(module as object))]
  const apps = values.filter((value) => value instanceof App)
  const tests = values.filter(
    (value) => typeof Reflect.get(Object(value) as object, 'workload') === 'function',
  )
  if (apps.length === 1 && tests.length === 1) return { url, app: apps[0], options: tests[0] } as AppTest
  throw new Fault(
    'file-unloadable',
    `Cannot test ${url}: it exports ${apps.length} apps and ${tests.length} workloads`,
    {
      hint: 'Export one app, and one object with the options of simulateApp.',
    },
  )
}

/** Runs one function of a test. Returns why it failed, or undefined. */
export async function failureOf(
  name: 'setup' | 'workload' | 'check',
  run: () => unknown,
  onError?: (error: unknown) => void,
): Promise<string | undefined> {
  try {
    return (await run()) === false && name === 'check' ? 'the check returned false' : undefined
  } catch (error) {
    onError?.(error)
    const hint = Fault.is(error) && mayRetry(error) ? 'met an outage, which it must retry or catch' : 'failed'
    return `the ${name} ${hint}: ${errorText(error)}`
  }
}

/** An error with the stack frames of the user's own code. */
export function errorText(error: unknown): string {
  if (Fault.is(error) && error.code === 'act-impossible') return `${error.message}. ${error.hint}`
  const text = error instanceof Error && !Fault.is(error) ? String(error.stack) : String(error)
  return text.replaceAll(/\n +at .*(node:|node_modules|scenarios.(sim|testing)).*/g, '')
}

/** The part of a browser's WebSocket that a test gets. A refused socket closes with 1006. */
export interface TestSocket {
  readonly readyState: number
  readonly protocol: string
  send(data: string | Uint8Array): void
  close(code?: number): void
  addEventListener(type: 'open', listener: () => void): void
  addEventListener(type: 'message', listener: (event: { data: string | Uint8Array }) => void): void
  addEventListener(type: 'close', listener: (event: { code: number; reason: string }) => void): void
}

export interface SocketOpener {
  /** Opens a WebSocket to a path of the app's `sockets`, on some running node. It does not reconnect. */
  socket(
    path: string,
    options?: { readonly protocols?: readonly string[]; readonly headers?: Readonly<Record<string, string>> },
  ): TestSocket
}
