// `troupe/react`: hooks that keep a component in step with an entity, a query or a list of present clients.
import { useCallback, useEffect, useMemo, useRef, useState, useSyncExternalStore } from 'react'
import { subjectOf } from '../initial-value.ts'
import { loading } from '../live.ts'
import { noPages } from '../live-pages.ts'
import { useRenderInterruption } from './render-interruption.ts'
import { shareWatch } from './shared-watch.ts'
import { dependencyText, textOf } from './compared-values.ts'
import { useLoopGuard } from './render-loop.ts'
import type { HookArguments } from './render-loop.ts'
import type { Source } from './shared-watch.ts'
import type { PageWatch, PageBounds, PagesState } from '../live-pages.ts'
import type { IndexFields, Query, QueryResult } from '../../../runtime/contracts/query.ts'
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
} from '../app-types.ts'
import type { Client } from '../client.ts'
import type { ClientStatus } from '../connection.ts'
import type { Fault } from '../../../runtime/faults/fault.ts'
import type { InitialValue } from '../initial-value.ts'
import type { JoinCode } from '../operations/join-code.ts'
import type { LiveState } from '../live.ts'
import type { Presence, PresenceOptions, PresentClient, Seat } from '../presence.ts'
import type { AnyProtocol } from '../../../runtime/definitions/actor.ts'

type AnyClient = Pick<Client, 'untyped'>

interface Skippable {
  /** Nothing is watched, and the status stays `loading`. Use it while a key or an input is unknown. */
  readonly skip?: boolean | undefined
}

interface WithSkip {
  readonly skip: boolean
}

interface HookOptions<T> extends Skippable {
  /** What the server has read for this entity or query. It is shown, with the status `stale`, until the watch is live. */
  readonly initial?: InitialValue<T> | undefined
}

/** For each initial value, since it was first rendered. A component may be mounted again with the same value. */
const initialUses = new WeakMap<object, { readonly loginCount: number; wasRefused: boolean }>()

export interface Watched<T> extends LiveState<T> {
  /** Await it after a write, before an action with `useOptimistic` ends. See `Live.caughtUp`. */
  readonly caughtUp: () => Promise<void>
}

/** Whether the client is connected. */
export function useConnection({ untyped: client }: AnyClient): ClientStatus {
  const subscribe = useCallback((changed: () => void) => client.onStatus(changed), [client])
  return useSyncExternalStore(
    subscribe,
    () => client.status,
    () => 'connecting',
  )
}

/** The number of asks, tells and calls that have no outcome yet, as for a "Saving…" label. */
export function usePendingWrites({ untyped: client }: AnyClient): number {
  const subscribe = useCallback((changed: () => void) => client.onPendingWrites(changed), [client])
  return useSyncExternalStore(
    subscribe,
    () => client.pendingWrites,
    () => 0,
  )
}

/** Watches an entity's view while the component is mounted. With `skip`, the key may be undefined. */
export function useEntity<A extends AppTypes, K extends EntityName<A>>(
  client: TypedClient<A>,
  type: K,
  key: string | undefined,
  options: HookOptions<ViewOf<A, K>> & WithSkip,
): Watched<ViewOf<A, K>>
export function useEntity<V = unknown>(
  client: Client,
  type: string,
  key: string | undefined,
  options: HookOptions<V> & WithSkip,
): Watched<V>
export function useEntity<A extends AppTypes, K extends EntityName<A>>(
  client: TypedClient<A>,
  type: K,
  key: string,
  options?: HookOptions<ViewOf<A, K>>,
): Watched<ViewOf<A, K>>
export function useEntity<V = unknown>(
  client: Client,
  type: string,
  key: string,
  options?: HookOptions<V>,
): Watched<V>
export function useEntity(
  { untyped: client }: AnyClient,
  type: string,
  key: string | undefined,
  options: HookOptions<unknown> = {},
): Watched<unknown> {
  // Without `skip`, the server refuses a missing key.
  return useShared(
    client,
    { subject: subjectOf(type, key ?? ''), hook: 'useEntity', values: { type, key } },
    () => client.entity(type, key as string).watch(),
    options,
  )
}

/** Watches a query's result. The query is compared by value, so it can be written inline. */
export function useQuery<A extends AppTypes, K extends EntityName<A>>(
  client: TypedClient<A>,
  type: K,
  query?: Query<FieldsOf<A, K>>,
  options?: HookOptions<QueryResult<FieldsOf<A, K>>>,
): Watched<QueryResult<FieldsOf<A, K>>>
export function useQuery<F = IndexFields>(
  client: Client,
  type: string,
  query?: Query<F>,
  options?: HookOptions<QueryResult<F>>,
): Watched<QueryResult<F>>
export function useQuery(
  { untyped: client }: AnyClient,
  type: string,
  query: Query = {},
  options: HookOptions<unknown> = {},
): Watched<unknown> {
  return useShared(
    client,
    { subject: subjectOf(type, query), hook: 'useQuery', values: query },
    () => client.watchQuery(type, query),
    options,
  )
}

/** Watches the result of a read. The input is compared by value, so it can be written inline. */
export function useRead<A extends AppTypes, K extends ReadName<A>>(
  client: TypedClient<A>,
  name: K,
  ...rest: [...ReadArguments<A, K>, options?: HookOptions<ReadResult<A, K>>]
): Watched<ReadResult<A, K>>
export function useRead<T = unknown>(
  client: Client,
  name: string,
  input?: object,
  options?: HookOptions<T>,
): Watched<T>
export function useRead(
  { untyped: client }: AnyClient,
  name: string,
  ...[input = {}, options = {}]: unknown[]
): Watched<unknown> {
  return useShared(
    client,
    // A read can see the order of its input's keys.
    {
      subject: subjectOf(`read ${name}`, input as object),
      identity: textOf([`read ${name}`, input]),
      hook: 'useRead',
      values: input,
    },
    () => client.watchRead(name, input as object),
    options as HookOptions<unknown>,
  )
}

/**
 * Watches a list that grows page by page. It starts again when one of the `dependencies` of `watch` changes.
 * Data is compared by value, and anything else, such as a function, by identity.
 */
export function usePages<Row extends { readonly key: string }>(
  { untyped: client }: AnyClient,
  watch: (page: PageBounds) => PageWatch<Row>,
  dependencies: readonly unknown[],
): PagesState<Row> & Watched<readonly Row[]> & { readonly loadMore: () => void } {
  const identity = JSON.stringify(dependencies.map(dependencyText))
  const open = useCallback(() => client.watchPages(watch), [client, identity])
  const [state, pages] = useSource<PagesState<Row>, ReturnType<typeof open>>(open, noPages, {
    hook: 'usePages',
    identity,
    values: { dependencies },
  })
  return { ...state, loadMore: useCallback(() => pages.current?.loadMore(), [pages]) }
}

/** Makes this client present at an entity while the component is mounted. `data` is sent whenever it changes. */
export function usePresence<A extends AppTypes, D = undefined>(
  client: TypedClient<A>,
  type: EntityName<A>,
  key: string,
  data?: D,
): LiveState<readonly PresentClient<D>[]> & { readonly id: string | undefined }
export function usePresence<D = undefined>(
  client: Client,
  type: string,
  key: string,
  data?: D,
): LiveState<readonly PresentClient<D>[]> & { readonly id: string | undefined }
export function usePresence(
  { untyped: client }: AnyClient,
  type: string,
  key: string,
  data?: unknown,
): LiveState<unknown> & { readonly id: string | undefined } {
  return useRoom(client, type, key, { data })
}

export interface RoomOptions<D, M> extends PresenceOptions, Skippable {
  /** As for `usePresence`. */
  readonly data?: D
  /** Gets what the entity sends or broadcasts. A new function does not reconnect. */
  readonly onMessage?: (message: M) => void
}

/** `value` lists the present clients. `send` keeps its identity. */
export interface Room<D, P> extends LiveState<readonly PresentClient<D>[]> {
  readonly id: string | undefined
  readonly send: Seat<D, P>['send']
}

/** Connects to an entity with `connections` while the component is mounted. With `skip`, the key may be undefined. */
export function useRoom<A extends AppTypes, K extends EntityName<A>, D = undefined, M = unknown>(
  client: TypedClient<A>,
  type: K,
  key: string | undefined,
  options: RoomOptions<D, M> & WithSkip,
): Room<D, MessagesOf<A, K>>
export function useRoom<D = undefined, M = unknown>(
  client: Client,
  type: string,
  key: string | undefined,
  options: RoomOptions<D, M> & WithSkip,
): Room<D, AnyProtocol>
export function useRoom<A extends AppTypes, K extends EntityName<A>, D = undefined, M = unknown>(
  client: TypedClient<A>,
  type: K,
  key: string,
  options?: RoomOptions<D, M>,
): Room<D, MessagesOf<A, K>>
export function useRoom<D = undefined, M = unknown>(
  client: Client,
  type: string,
  key: string,
  options?: RoomOptions<D, M>,
): Room<D, AnyProtocol>
export function useRoom(
  { untyped: client }: AnyClient,
  type: string,
  key: string | undefined,
  options: RoomOptions<unknown, unknown> = {},
): Room<unknown, AnyProtocol> {
  const presence = useRef<Presence<unknown>>(undefined)
  const latest = useRef(options)
  useEffect(() => void (latest.current = options))
  useEffect(() => presence.current?.update(options.data), [textOf(options.data)])
  const joinCode = useJoinCode(client, options.secret)
  const join = useCallback(() => {
    presence.current = client
      .entity(type, key as string)
      .presence(latest.current.data, { joinCode: joinCode() })
    presence.current.onMessage((message) => latest.current.onMessage?.(message))
    return presence.current
  }, [client, type, key, joinCode])
  const send = useCallback(
    (name: string, payload?: unknown) => presence.current?.send(name, payload) === true,
    [],
  )
  const values = { type, key, secret: options.secret }
  const given = { hook: 'useRoom', identity: JSON.stringify(values), values }
  return { ...useLive(options.skip === true ? undefined : join, given), id: presence.current?.id, send }
}

/** A secret belongs to the user of its first join. The login may change while the hook is skipped or hidden. */
function useJoinCode(client: Client, secret: string | undefined): () => JoinCode | undefined {
  return useMemo(() => {
    let code: JoinCode | undefined
    let { loginCount } = client
    return () => {
      if (loginCount !== client.loginCount) code?.loginChanged()
      loginCount = client.loginCount
      return (code ??= client.joinCode(secret))
    }
  }, [client, secret])
}

function useShared(
  client: Client,
  {
    subject,
    identity = subject,
    hook,
    values,
  }: Omit<HookArguments, 'identity'> & { readonly subject: string; readonly identity?: string },
  watch: () => Source<LiveState<unknown>>,
  { initial, skip }: HookOptions<unknown>,
): Watched<unknown> {
  const open = useCallback(() => shareWatch(client, identity, watch), [client, identity])
  return useInitial(
    client,
    useLive(skip === true ? undefined : open, { hook, identity, values }),
    initial?.subject === subject ? initial : undefined,
  )
}

function useLive<T>(open: (() => Source<LiveState<T>>) | undefined, given: HookArguments): Watched<T> {
  return useSource<LiveState<T>, Source<LiveState<T>>>(open, loading, given)[0]
}

/** A new `open` never shows the value of the previous one. */
function useSource<State extends LiveState<unknown>, S extends Source<State>>(
  wanted: (() => S) | undefined,
  empty: State,
  given: HookArguments,
): readonly [State & Pick<Watched<unknown>, 'caughtUp'>, { readonly current: S | undefined }] {
  const [last, setLast] = useState<{ open: unknown; state: State }>()
  const source = useRef<S>(undefined)
  const { isHalted, error: loopError } = useLoopGuard(given, last)
  const open = isHalted ? undefined : wanted
  const idle = useMemo(
    () => (loopError === undefined ? empty : { ...empty, status: 'failed', error: loopError }),
    [empty, loopError],
  )
  useEffect(() => {
    if (open === undefined) return undefined
    let live: S
    try {
      live = source.current = open()
    } catch (error) {
      setLast({ open, state: { ...empty, status: 'failed', error: error as Fault } })
      return undefined
    }
    if (live.state !== empty) setLast({ open, state: live.state })
    const unsubscribe = live.subscribe((state) => setLast({ open, state }))
    return () => {
      unsubscribe()
      live.close()
      // A hidden Activity keeps its state, and another user may have logged in when it is shown again.
      setLast(undefined)
    }
  }, [open])
  const state = last !== undefined && last.open === open ? last.state : wanted === undefined ? empty : idle
  const interruptRender = useRenderInterruption()
  const caughtUp = useCallback(async () => {
    await source.current?.caughtUp()
    interruptRender()
  }, [interruptRender])
  return [useMemo(() => ({ ...state, caughtUp }), [state, caughtUp]), source]
}

/** A value that was read for one user is never shown after the login has changed, or after the watch was refused. */
function useInitial<T>(client: Client, state: Watched<T>, initial: InitialValue<T> | undefined): Watched<T> {
  const { loginCount } = client
  const isForeign = initial?.caller !== undefined && !client.mayBe(initial.caller)
  return useMemo(() => {
    if (initial === undefined) return state
    const use = initialUses.get(initial) ?? { loginCount, wasRefused: false }
    initialUses.set(initial, use)
    if (isForeign) return state
    use.wasRefused ||= state.status === 'failed'
    const isShown = state.status === 'loading' && use.loginCount === loginCount && !use.wasRefused
    return isShown ? { ...state, status: 'stale', value: initial.value } : state
  }, [state, initial, loginCount, isForeign])
}
