// One simulated run of an app: its setup, workload and checks.
import { QueueRates } from './queue-rates.ts'
import { AcknowledgedWrites } from './acknowledged-writes.ts'
import { Fault } from '../../../runtime/fault.ts'
import { mayRetry } from '../../../runtime/messaging/outage.ts'
import { defineApp } from '../../../node/apps/app.ts'
import { AppSubstitutes } from '../substitutes/app-substitutes.ts'
import { checkKeys, checkQueries, checkWatches } from './data-checks.ts'
import { OutsideServices } from './outside-services.ts'
import { watchQueues, settleRuns } from './run-checks.ts'
import { SimulatedUsers } from './simulated-users.ts'
import { note, workloadBegins } from './timeline.ts'
import type { App } from '../../../node/apps/app.ts'
import type { TypedClient } from '../../../node/client/app-types.ts'
import type { Caller } from '../../../node/commands/access.ts'
import type { Node } from '../../../node/node.ts'
import type { Random } from '../../../runtime/contracts/random.ts'
import type { ClusterNode, ClusterNodeOptions } from '../../testing/test-cluster.ts'
import type { Arena, Story } from '../workloads/story.ts'

export interface AppSimulation<A extends App = App> {
  /** The client of a logged-in user, or without one an anonymous client. New roles or attributes replace the user's old ones. */
  as(
    this: void,
    user?: string | (Pick<Caller, 'id'> & Partial<Pick<Caller, 'roles' | 'attributes'>>),
  ): TypedClient<A>
  /** Answers the app's `fetch` calls to an origin. Faults delay them, fail them, or lose their replies. */
  service(this: void, origin: string, respond: (request: Request) => Response | Promise<Response>): void
  /** The same for a service that the app calls as a function. */
  service<P extends unknown[], R>(this: void, run: (...args: P) => R): (...args: P) => Promise<Awaited<R>>
  readonly random: Random
  /** Waits in virtual time. */
  sleep(this: void, ms: number): Promise<void>
}

export interface SimulateAppOptions<A extends App = App, S = undefined> {
  /** Runs before the faults, for each seed. What it returns is the `state` of the other two. */
  setup?(simulation: AppSimulation<A> & { readonly node: Node }): S | Promise<S>
  /** Runs during the faults, and for at most five minutes after them. */
  workload(simulation: AppSimulation<A> & { readonly state: S }): unknown
  /** Runs once the cluster has recovered and the workflows have come to rest. Throw to fail. */
  check?(simulation: AppSimulation<A> & { readonly node: Node; readonly state: S }): unknown
  /** Default 10. */
  readonly seeds?: number
  /** The first seed. Default 1. */
  readonly from?: number
  /** The numbers of the faults to inject, from a failure's report. Default: all. */
  readonly only?: readonly number[]
  /** The next version, to which nodes are upgraded one at a time. */
  readonly newer?: App
  /** The app's configuration. */
  readonly config?: unknown
  /** For how long faults are injected, in virtual time. Default 15,000. */
  readonly troubleMs?: number
  /** Real time for finding the fewest faults. Default 30,000. */
  readonly shrinkMs?: number
}

const workloadOvertimeMs = 300_000

/** `as` stands for the login. */
const identity = defineApp({ name: 'identity' })

export class AppStory<A extends App, S> implements Story {
  readonly load: readonly string[] = []
  readonly overtimeMs = 600_000
  readonly #app: A
  readonly #options: SimulateAppOptions<A, S>
  readonly #writes = new AcknowledgedWrites()
  #rates: QueueRates | undefined = undefined
  #hasPlayed = false
  #services!: OutsideServices
  #users!: SimulatedUsers
  #simulation!: AppSimulation<A> & { readonly state: S }

  constructor(app: A, options: SimulateAppOptions<A, S>) {
    this.#app = app
    this.#options = options
  }

  nodeOptions(isUpgraded: boolean): ClusterNodeOptions {
    const { newer = this.#app, config = {} } = this.#options
    const app = isUpgraded ? newer : this.#app
    return { apps: [identity, app], config: { [app.name]: config } }
  }

  substitutes(arena: Arena): AppSubstitutes {
    this.#services = new OutsideServices(arena)
    return new AppSubstitutes(arena.cluster.clock, arena.random.fork('app'), (input, init) =>
      this.#services.fetch(input, init),
    )
  }

  prepare({ node }: ClusterNode): void {
    const { durability } = node.runtime.host
    if (durability !== undefined)
      this.#writes.observe(durability.journal, (record) => this.#rates?.appended(node, record))
  }

  async begin(arena: Arena): Promise<void> {
    const services = this.#services
    this.#users = new SimulatedUsers(arena)
    const simulation: AppSimulation<A> = {
      as: (user) => this.#users.clientOf(typeof user === 'string' ? { id: user } : user) as never,
      service: (first: string | (() => unknown), respond?: (request: Request) => unknown) =>
        (typeof first === 'string' ? services.serve(first, respond as never) : services.wrap(first)) as never,
      random: arena.random.fork('workload'),
      sleep: (ms) => arena.sleep(ms),
    }
    this.#rates = new QueueRates(arena)
    void watchQueues(arena)
    const state = (await this.#options.setup?.({ ...simulation, node: arena.cluster.node('a').node })) as S
    this.#simulation = { ...simulation, state }
  }

  async play(arena: Arena): Promise<void> {
    note(arena, workloadBegins)
    const working = attempt(arena, 'workload', () => this.#options.workload(this.#simulation))
    const isDone = await Promise.race([working, arena.sleep(arena.plan.troubleMs + workloadOvertimeMs)])
    if (isDone === undefined)
      arena.flaw(
        `the workload has not ended ${workloadOvertimeMs / 1_000} s after the faults; unanswered: ${this.#users.sockets.flatMap((socket) => socket.unanswered).join(', ')}`,
      )
    this.#hasPlayed = isDone === true
  }

  async check(arena: Arena): Promise<void> {
    using users = this.#users
    const paused = await settleRuns(arena)
    await this.#writes.check(arena)
    if (!this.#hasPlayed) return paused.forEach((line) => arena.flaw(line))
    await eventually(arena, async () => [
      ...(await checkQueries(arena)),
      ...(await checkWatches(arena, users)),
    ])
    note(arena, 'the check begins')
    const { node } = arena.cluster.node('a')
    if (!(await attempt(arena, 'check', () => this.#options.check?.({ ...this.#simulation, node }))))
      for (const line of paused) arena.flaw(line)
    await checkKeys(arena, users)
  }
}

/** Returns whether a function of the test has succeeded. */
async function attempt(arena: Arena, name: string, run: () => unknown): Promise<boolean> {
  try {
    if ((await run()) !== false || name !== 'check') return true
    arena.flaw('the check returned false')
  } catch (error) {
    const hint = Fault.is(error) && mayRetry(error) ? 'met an outage, which it must retry or catch' : 'failed'
    const text = error instanceof Error && !Fault.is(error) ? String(error.stack) : String(error)
    arena.flaw(
      `the ${name} ${hint}: ${text.replaceAll(/\n +at .*(node:|node_modules|scenarios.sim).*/g, '')}`,
    )
  }
  note(arena, `the ${name} fails`)
  return false
}

/** The app's timers may still change entities, and an open operation has five seconds to notice a refusal. */
async function eventually(arena: Arena, findProblems: () => Promise<string[]>): Promise<void> {
  let problems = await findProblems()
  for (let tries = 0; tries < 8 && problems.length > 0; tries++) {
    await arena.sleep(730)
    const again = new Set((await findProblems()).map(subjectOf))
    problems = problems.filter((problem) => again.has(subjectOf(problem)))
  }
  for (const problem of problems) arena.flaw(problem)
}

function subjectOf(problem: string): string | undefined {
  return problem.split(': ')[0]
}
