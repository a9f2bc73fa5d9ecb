// The options and the result of `service.mount`.
import type { UserClient } from '../../../client/user-client.ts'
import type { IncomingHttpHeaders } from 'node:http'
import type { AppTypes } from '../../../client/app-types.ts'

export interface MountOptions {
  /** Such as `/troupe`. Clients connect to this path. */
  readonly path: string
  /**
   * Replaces Troupe's tokens and sessions below the path. Returns nothing for a visitor who is not logged in. Runs for
   * each request and WebSocket operation, and every 2.5 s for a socket with open operations. It also runs before a room
   * gets a client's messages. If it throws or takes 10 s, the request fails.
   */
  readonly authenticate?: ((request: LoginRequest) => MountUser | Promise<MountUser>) | undefined
  /**
   * The operators' roles that `authenticate` may grant, with those that they include. By default it grants none,
   * because the server's own `admin` may mean something else. A role that includes another of them is ignored too. The
   * operators' roles are `view`, `trace`, `operate` and `admin`.
   */
  readonly operatorRoles?: readonly ('view' | 'trace' | 'operate' | 'admin')[] | undefined
}

/** A WebSocket keeps the headers and cookies with which it connected. */
interface LoginRequest {
  readonly headers: IncomingHttpHeaders
  readonly cookies: Readonly<Record<string, string | undefined>>
  /** The bearer token, or the client's `token` option. */
  readonly token: string | undefined
}

type MountUser =
  | {
      readonly id: string
      readonly roles?: readonly string[] | null | undefined
      readonly attributes?: Readonly<Record<string, unknown>> | undefined
      /** Makes it a tenant's token, whose `roles` hold only there. */
      readonly tenant?: string | undefined
    }
  | false
  | null
  | undefined

type RequestHeaders = IncomingHttpHeaders | Iterable<[string, string]>

/** With `typeof app` as `A`, reads have that app's types. */
export interface Mount<A extends AppTypes = never> {
  /** Reads and acts as the user of a request. Call it once for each request. */
  readerFor(headers: RequestHeaders | Promise<RequestHeaders>): UserClient<A>
}
