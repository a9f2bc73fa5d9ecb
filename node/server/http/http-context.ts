// What the routes and sockets of one server share.
import type { FastifyInstance, FastifyRequest } from 'fastify'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { Caller } from '../../commands/framework/access.ts'
import type { Node } from '../../node.ts'
import type { ActorGateway } from './actor-gateway.ts'
import type { Authenticator } from './login/authenticator.ts'
import type { HttpOptions } from './http-options.ts'
import type { LiveGateway } from './live/live-gateway.ts'
import type { ClientMoves } from '../../cluster/shutdown/client-moves.ts'
import type { OtherReleases } from './other-releases.ts'
import type { Listener } from './listener.ts'
import type { RequestGuard, RequestSource } from './limits/request-guard.ts'

export interface RequestTrace {
  run<T>(serve: () => T): T
  /** Records the request's failure, and returns what `forClient` makes of it. */
  report(fault: Fault, forClient: (fault: Fault) => Fault): Fault
  end(httpStatus?: number): void
}

/** A request has no trace while nothing records one. */
export interface RequestTraces {
  /** Adds a hook that sees every request, before any check. */
  observe(http: FastifyInstance): void
  ofRequest(request: FastifyRequest): RequestTrace | undefined
  ofFrame(type: string): RequestTrace | undefined
}

export interface HttpContext {
  readonly traces?: RequestTraces | undefined
  readonly node: Node
  readonly options: HttpOptions
  readonly version: string
  readonly listener: Listener
  readonly guard: RequestGuard
  readonly authenticator: Authenticator
  readonly gateway: ActorGateway
  readonly live: LiveGateway
  /** Absent in a simulation. */
  readonly clients?: ClientMoves
  /** Absent without a cluster. */
  readonly otherReleases?: OtherReleases | undefined
  /** The URLs of the other nodes, if this one serves a front end that may connect to them. */
  readonly nodeUrls?: (() => readonly string[]) | undefined
  readonly cookieName: string
  /** The bearer token, or else the session cookie. */
  tokenOf(request: RequestSource): string | undefined
  /** The fault to send for an error. Logs a failure of the service, and keeps the text of a bug from all but operators. */
  report(error: unknown, caller?: Caller, trace?: RequestTrace): Fault
}

/** Options of a route that needs no role or authorizes by itself. */
export const publicRoute = { config: { role: 'public' } } as const
