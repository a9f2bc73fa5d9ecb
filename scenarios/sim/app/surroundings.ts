// Everything around a simulated cluster that an app's test controls: users, outside services and time.
import { AppSubstitutes } from '../substitutes/app-substitutes.ts'
import { OutsideServices } from './outside-services.ts'
import { SimulatedRoutes } from './simulated-routes.ts'
import { SimulatedUsers } from './simulated-users.ts'
import { TimeSkipper } from './time-skipper.ts'
import { Declarations } from './declarations.ts'
import { TcpServices } from './tcp-services.ts'
import type { MessageRecorder } from './report/message-recorder.ts'
import type { App } from '../../../node/apps/app.ts'
import type { AppSimulation } from '../../testing/app/app-test.ts'
import type { Arena } from '../workloads/story.ts'

export interface Surroundings<A extends App> {
  readonly simulation: AppSimulation<A>
  readonly substitutes: AppSubstitutes
  readonly users: SimulatedUsers
  readonly declarations: Declarations
  readonly skipper: TimeSkipper
  /** Whether a request to the app, such as a webhook, is under way or may follow a service's delay. */
  expectsRequest(this: void): boolean
}

export function surroundingsOf<A extends App>(
  arena: Arena,
  allowStuck: readonly string[] = [],
  messages?: MessageRecorder,
): Surroundings<A> {
  const declarations = new Declarations()
  const services = new OutsideServices(arena, declarations, messages)
  const tcp = new TcpServices(arena, declarations)
  const users = new SimulatedUsers(arena)
  const routes = new SimulatedRoutes(arena, (token) => users.logins.authenticate(token))
  const skipper = new TimeSkipper(arena, {
    allowStuck,
    outsideWork() {
      if (services.isBusy) return 'an outside service'
      if (routes.pending > 0) return 'an HTTP request'
      // A client that waits for the result of a run always has a poll open.
      return users.unanswered.find((request) => !request.endsWith("ended('poll')"))
    },
    jumped() {
      // Keys expire, so these requests can no longer be repeated safely.
      for (const socket of users.sockets) socket.keyed.length = 0
    },
  })
  const substitutes = new AppSubstitutes(
    arena.cluster.clock,
    arena.random.fork('app'),
    (input, init) => services.fetch(input, init),
    tcp,
  )
  const simulation: AppSimulation<A> = {
    as: (user) => users.logins.clientOf(user) as never,
    request: async (path, init) => await routes.send(users.logins.requestOf(path, init)),
    service(first: string | (() => unknown), respond?: unknown) {
      if (typeof first !== 'string') return services.wrap(first) as never
      return (first.startsWith('tcp:') ? tcp : services).serve(first, respond as never) as never
    },
    random: arena.random.fork('workload'),
    sleep: (ms) => services.sleep(ms),
    skip: (ms) => skipper.skip(ms),
  }
  return {
    simulation: messages?.observed(simulation) ?? simulation,
    declarations,
    substitutes,
    users,
    skipper,
    expectsRequest: () => services.hasTimers || routes.pending > 0,
  }
}
