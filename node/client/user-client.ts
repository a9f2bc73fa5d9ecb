// A client without a socket, with which server code reads and acts as its user.
import { Fault } from '../../runtime/faults/fault.ts'
import { fromExactJson, toExactJson } from '../../transports/codec/exact-json.ts'
import { encodePayload } from './client.ts'
import { callerHeader, subjectOf } from './initial-value.ts'
import { systemPlatform } from './platform.ts'
import { connectionLost, serviceUrl } from './service-urls.ts'
import { timeoutMsDefault, timeoutMsMax } from '../../runtime/protocol/ask-timeout.ts'
import { retryKeySuffix, retryOn } from '../../runtime/messaging/retry.ts'
import type { Query, QueryResult } from '../../runtime/contracts/query.ts'
import type { FaultRecord } from '../../runtime/faults/fault.ts'
import type {
  AppTypes,
  EntityName,
  FieldsOf,
  MessagesOf,
  ReadArguments,
  ReadName,
  ReadResult,
  TypedClient,
  ViewOf,
} from './app-types.ts'
import type { Client, CommandOptions, MessageOptions, RemoteActor } from './client.ts'
import type { InitialValue } from './initial-value.ts'

/** Access rules and schemas apply as they do to a page. With `typeof app` as `A`, it has that app's types. */
export type UserClient<A extends AppTypes = never> = [A] extends [never]
  ? UntypedUserClient
  : TypedUserClient<A>

interface UntypedUserClient extends Pick<Client, 'call'> {
  entity(type: string, key: string): Pick<RemoteActor, 'ask'>
  view(type: string, key: string): Promise<InitialValue<unknown>>
  query(type: string, query?: Query): Promise<InitialValue<QueryResult>>
  read(name: string, input?: object): Promise<InitialValue<unknown>>
}

interface TypedUserClient<A extends AppTypes> extends Pick<TypedClient<A>, 'call'> {
  entity<K extends EntityName<A>>(type: K, key: string): Pick<RemoteActor<MessagesOf<A, K>>, 'ask'>
  view<K extends EntityName<A>>(type: K, key: string): Promise<InitialValue<ViewOf<A, K>>>
  query<K extends EntityName<A>>(
    type: K,
    query?: Query<FieldsOf<A, K>>,
  ): Promise<InitialValue<QueryResult<FieldsOf<A, K>>>>
  read<K extends ReadName<A>>(name: K, ...input: ReadArguments<A, K>): Promise<InitialValue<ReadResult<A, K>>>
}

export interface UserRequest {
  /** Below `/api/v1/`. */
  readonly route: string
  readonly json: string
  readonly idempotencyKey?: string | undefined
  readonly signal?: AbortSignal | undefined
  /** How long the service may work on it. Undefined for a command, which has no limit. */
  readonly timeoutMs?: number | undefined
  /** Is told the user, if the service names one. */
  readonly identified?: (caller: string) => void
}

export interface FetchClientOptions {
  /** The user's bearer token. */
  readonly token?: string | undefined
  /** The `Cookie` header of the user's request. Check that request's origin before you write in its name. */
  readonly cookie?: string | null | undefined
}

const codec = 'exact'
/** How long a response may take beyond the request's timeout. */
const travelMs = 5_000
const readMs = 30_000

/**
 * Acts as one user over `fetch`, as in a server action or a serverless function. A request fails with
 * `connection-lost` five seconds after an ask's timeout, and after 35 s for a read. Limit a `call` with `signal`.
 * @throws {Fault} `url-invalid` `request-invalid`
 */
export function fetchClient<A extends AppTypes = never>(
  url: string,
  { token, cookie }: FetchClientOptions = {},
): UserClient<A> {
  const { href } = serviceUrl(typeof url === 'string' ? url : '')
  checkHeaders({ token, cookie })
  const login = { ...(token && { authorization: `Bearer ${token}` }), ...(cookie && { cookie }) }
  return userClient(async ({ route, json: body, idempotencyKey, signal, timeoutMs, identified }) => {
    checkHeaders({ idempotencyKey })
    signal?.throwIfAborted()
    const headers = {
      ...login,
      'content-type': 'application/json',
      ...(idempotencyKey && { 'idempotency-key': idempotencyKey }),
    }
    const lost = (cause: unknown): never => {
      signal?.throwIfAborted()
      throw connectionLost(href, String((cause as Error).cause ?? cause))
    }
    return await withDeadline({ signal, timeoutMs }, async (either) => {
      // A redirection leads to another server's answer, such as a login page.
      const request = { method: 'POST', headers, body, redirect: 'manual', signal: either } as const
      const response = await fetch(`${href}api/v1/${route}`, request).catch(lost)
      const caller = response.headers.get(callerHeader)
      if (caller !== null) identified?.(decodeURIComponent(caller))
      const unreadable = (): never =>
        lost(either.reason ?? `a response with the status ${response.status} is not Troupe's`)
      const result = (await response.json().catch(unreadable)) as { error?: FaultRecord } | null
      if (response.ok) return route === 'actors/ask' && !('path' in Object(result)) ? unreadable() : result
      throw Fault.from(result?.error?.code === undefined ? unreadable() : result.error)
    })
  }) as UserClient<A>
}

/** Safari can combine signals only from version 17.4. */
async function withDeadline(
  { signal, timeoutMs = Infinity }: Pick<UserRequest, 'signal' | 'timeoutMs'>,
  run: (signal: AbortSignal) => Promise<unknown>,
): Promise<unknown> {
  const controller = new AbortController()
  const abort = (): void => controller.abort('it has not answered in time')
  const timer = setTimeout(abort, Math.min(timeoutMs + travelMs, timeoutMsMax))
  signal?.addEventListener('abort', abort)
  try {
    return await run(controller.signal)
  } finally {
    clearTimeout(timer)
    signal?.removeEventListener('abort', abort)
  }
}

/** The error of `fetch` would quote the secret. */
function checkHeaders(values: Readonly<Record<string, unknown>>): void {
  for (const [name, value] of Object.entries(values))
    if (value && (typeof value !== 'string' || /[^ -\xFF]/.test(value)))
      throw new Fault(
        'request-invalid',
        `Cannot send the ${name}: it is not a string that fits an HTTP header`,
        {
          hint: 'Pass one line of Latin characters.',
        },
      )
}

/** @param send resolves with the JSON of the route's response */
export function userClient(send: (request: UserRequest) => Promise<unknown>): UserClient {
  async function post<T = { value?: unknown; reply?: unknown }>(
    route: string,
    body: object,
    {
      retry,
      signal,
      ...rest
    }: Pick<CommandOptions, 'retry' | 'signal'> &
      Pick<UserRequest, 'idempotencyKey' | 'timeoutMs' | 'identified'>,
  ): Promise<T> {
    const request = { route, json: JSON.stringify(body), signal, ...rest }
    return (await (retry
      ? retryOn(systemPlatform, () => send(request), { ...(retry !== true && retry), signal })
      : send(request))) as T
  }
  async function initial<T>(
    subject: string,
    kind: 'view' | 'query' | 'read',
    body: object,
    timeoutMs = readMs,
  ): Promise<InitialValue<T>> {
    const user: { caller?: string } = {}
    const result = await post(`entities/${kind}`, body, {
      timeoutMs,
      identified: (caller) => (user.caller = caller),
    })
    return { subject, value: decode(kind === 'query' ? result : result.value) as T, ...user }
  }
  return {
    entity: (path, key) => ({
      async ask(
        message,
        payload,
        { retry, signal, idempotencyKey, timeoutMs: timeout }: MessageOptions = {},
      ) {
        const retryKey =
          retry && idempotencyKey === undefined
            ? systemPlatform.randomKey() + retryKeySuffix(retry, timeout)
            : undefined
        const body = {
          path,
          key,
          message,
          ...encodePayload(message, payload),
          codec,
          timeout,
          idempotencyKey,
          retryKey,
        }
        return decode(
          (await post('actors/ask', body, { retry, signal, timeoutMs: timeout ?? timeoutMsDefault })).reply,
        )
      },
    }),
    call: (name, input = {}, options?: CommandOptions) =>
      post(`commands/${encodeURIComponent(name)}`, input, {
        ...options,
        idempotencyKey: options?.idempotencyKey ?? (options?.retry ? systemPlatform.randomKey() : undefined),
      }),
    view: async (type, key) => await initial(subjectOf(type, key), 'view', { type, key, codec }),
    query: async (type, query = {}) =>
      await initial(
        subjectOf(type, query),
        'query',
        { type, query: toExactJson(query), codec },
        query.timeoutMs,
      ),
    read: async (name, input = {}) =>
      await initial(subjectOf(`read ${name}`, input), 'read', { name, input }),
  }
}

/** The value may travel to the browser as data, so a ref keeps only its path. */
function decode(json: unknown): unknown {
  return fromExactJson(json, (path) => ({ path }))
}
