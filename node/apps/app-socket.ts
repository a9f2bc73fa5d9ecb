// Declares an app's WebSocket endpoints, and matches their paths.
import { compiled } from '../../runtime/definitions/definition.ts'
import type { IncomingHttpHeaders } from 'node:http'
import type { WebSocket } from 'ws'
import type { Definition } from '../../runtime/definitions/actor.ts'
import type { Caller } from '../commands/framework/access.ts'
import type { Role } from '../commands/framework/signature.ts'
import type { AppContext } from './app-context.ts'

export type SocketParams = Readonly<Record<string, string>>

/** What an endpoint's own login sees of an upgrade request. */
export interface SocketLogin<C = unknown, S = unknown> {
  readonly headers: IncomingHttpHeaders
  readonly cookies: Readonly<Record<string, string | undefined>>
  readonly url: URL
  /** The decoded segments that the path names with a colon. */
  readonly params: SocketParams
  /** `params.key`, or empty. */
  readonly key: string
  /** In a recheck, whom the last call has admitted. Return it to keep a client whose ticket is used up. */
  readonly previous?: Caller | undefined
  readonly app: AppContext<C, S>
}

type SocketUser =
  | (Pick<Caller, 'id'> & Partial<Pick<Caller, 'roles' | 'attributes' | 'tenant'>>)
  | false
  | null
  | undefined

interface SocketOptions<C, S> {
  /** Subprotocols, the preferred first. A client that offers none of them is refused. */
  readonly protocols?: readonly string[]
  /** Replaces Troupe's login. Return nothing for an anonymous client. It is repeated every few seconds. */
  authenticate?(this: void, login: SocketLogin<C, S>): SocketUser | Promise<SocketUser>
}

/** An endpoint always gets `params`, but a test that calls `open` itself may leave them out. */
type WithParams = { params: SocketParams } | { [name: `params${string}`]: SocketParams }

/** An endpoint whose sockets the app handles itself, on the node that has accepted them. */
export interface AppSocket<C = unknown, S = unknown> extends SocketOptions<C, S> {
  readonly role: Role
  /** As for a command. A socket in a tenant takes it from `:tenant` in its path, or else from its query. */
  readonly tenant?: 'any' | 'all'
  open(
    socket: WebSocket,
    context: { caller: Caller; url: URL; app: AppContext<C, S>; tenant?: string } & WithParams,
  ): unknown
}

/** An endpoint whose sockets become connections of the entity that `:key` names. Its `presence` rule admits them. */
export interface EntitySocket<C = unknown, S = unknown> extends SocketOptions<C, S> {
  readonly entity: Pick<Definition, 'name' | 'version'>
  /** Absent. This lets code read `role` and `open` of an app's sockets without narrowing them. */
  readonly [member: `${'role' | 'open'}${string}`]: never
}

/** Undefined if the path does not match. @throws {URIError} */
export function matchSocketPath(pattern: string, path: string): SocketParams | undefined {
  const [wanted, given] = [pattern.split('/'), path.split('/')]
  const matches = (part: string, at: number): boolean =>
    part.startsWith(':') ? given[at] !== '' : part === given[at]
  if (wanted.length !== given.length || !wanted.every(matches)) return undefined
  return Object.fromEntries(
    wanted.flatMap((part, at) =>
      part.startsWith(':') ? [[part.slice(1), decodeURIComponent(given[at] ?? '')]] : [],
    ),
  )
}

export function socketProblem(pattern: string, endpoint: AppSocket | EntitySocket): string | undefined {
  const { protocols = [] } = endpoint
  if (!Array.isArray(protocols) || !protocols.every((name) => /^[\w!#$%&'*+.^`|~-]+$/.test(String(name))))
    return 'has protocols that are not a list of names'
  if (!('entity' in endpoint)) return undefined
  const definition = compiled(endpoint.entity)
  const unknown = Object.keys(endpoint).find((key) => !['entity', 'protocols', 'authenticate'].includes(key))
  if (unknown !== undefined)
    return `has an entity, so it takes no "${unknown}"; a presence rule admits its clients`
  if (!pattern.split('/').includes(':key')) return 'has an entity, so its path needs the segment ":key"'
  if (definition.spec.connections === undefined || !definition.understands('frame'))
    return `needs "connections" and a handler "frame" in "${definition.name}"`
  return undefined
}
