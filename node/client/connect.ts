// Creates a client, with or without an app's types.
import { Client } from './client.ts'
import type { AppTypes, TypedClient } from './app-types.ts'
import type { ConnectOptions } from './connection.ts'

/**
 * Connects to a service in the background. When a connection fails, the next URL is tried. An entity's
 * messages go to its owner if that is among the URLs. Without URLs, a page connects to its own origin, and to the
 * cluster's other nodes if that fails. A path such as `/troupe` is on the page's origin. Where there is no
 * page, as in server rendering, such a client stays idle, and its requests fail with `url-invalid`.
 * @throws {Fault} `url-invalid`
 */
export function connect(urls?: string | readonly string[], options?: ConnectOptions): Client
/** With `typeof app` as `A`, the client has the types of that app's entities and commands. */
export function connect<A extends AppTypes>(
  urls?: string | readonly string[],
  options?: ConnectOptions,
): TypedClient<A>
// `ReturnType<typeof connect>` takes the last signature.
export function connect(urls?: string | readonly string[], options?: ConnectOptions): Client
export function connect(urls?: string | readonly string[], options: ConnectOptions = {}): unknown {
  return new Client(typeof urls === 'string' ? [urls] : urls, options)
}
