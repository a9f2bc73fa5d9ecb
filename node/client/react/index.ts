// `troupe/react`: hooks that keep a component in step with an entity, a query or a list of present clients.
import { useCallback, useEffect, useMemo, useRef, useState, useSyncExternalStore } from 'react'
import { toExactJson } from '../../../transports/codec/exact-json.ts'
import { subjectOf } from '../initial-value.ts'
import { loading } from '../live.ts'
import type { IndexFields, Query, QueryResult } from '../../../runtime/contracts/query.ts'
import type { AppTypes, EntityName, FieldsOf, TypedClient, ViewOf } from '../app-types.ts'
import type { Client } from '../client.ts'
import type { ClientStatus } from '../connection.ts'
import type { Fault } from '../../../runtime/fault.ts'
import type { InitialValue } from '../initial-value.ts'
import type { Live, LiveState, Presence, PresentClient } from '../live.ts'

type AnyClient = Pick<Client, 'untyped'>

interface HookOptions<T> {
  /** What the server has read for this entity or query. It is shown, with the status `stale`, until the watch is live. */
  readonly initial?: InitialValue<T> | undefined
}

/** For each initial value, since it was first rendered. A component may be mounted again with the same value. */
const initialUses = new WeakMap<object, { readonly loginCount: number; wasRefused: boolean }>()

/** Whether the client is connected. */
export function useConnection({ untyped: client }: AnyClient): ClientStatus {
  const subscribe = useCallback((changed: () => void) => client.onStatus(changed), [client])
  return useSyncExternalStore(
    subscribe,
    () => client.status,
    () => 'connecting',
  )
}

/** Watches an entity's view while the component is mounted. */
export function useEntity<A extends AppTypes, K extends EntityName<A>>(
  client: TypedClient<A>,
  type: K,
  key: string,
  options?: HookOptions<ViewOf<A, K>>,
): LiveState<ViewOf<A, K>>
export function useEntity<V = unknown>(
  client: Client,
  type: string,
  key: string,
  options?: HookOptions<V>,
): LiveState<V>
export function useEntity(
  { untyped: client }: AnyClient,
  type: string,
  key: string,
  { initial }: HookOptions<unknown> = {},
): LiveState<unknown> {
  const state = useLive(useCallback(() => client.entity(type, key).watch(), [client, type, key]))
  return useInitial(client, state, initial?.subject === subjectOf(type, key) ? initial : undefined)
}

/** Watches a query's result. The query is compared by value, so it can be written inline. */
export function useQuery<A extends AppTypes, K extends EntityName<A>>(
  client: TypedClient<A>,
  type: K,
  query?: Query<FieldsOf<A, K>>,
  options?: HookOptions<QueryResult<FieldsOf<A, K>>>,
): LiveState<QueryResult<FieldsOf<A, K>>>
export function useQuery<F = IndexFields>(
  client: Client,
  type: string,
  query?: Query<F>,
  options?: HookOptions<QueryResult<F>>,
): LiveState<QueryResult<F>>
export function useQuery(
  { untyped: client }: AnyClient,
  type: string,
  query: Query = {},
  { initial }: HookOptions<unknown> = {},
): LiveState<unknown> {
  const state = useLive(useCallback(() => client.watchQuery(type, query), [client, type, textOf(query)]))
  return useInitial(client, state, initial?.subject === subjectOf(type, query) ? initial : undefined)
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
  const presence = useRef<Presence<unknown>>(undefined)
  const latest = useRef(data)
  useEffect(() => {
    latest.current = data
    presence.current?.update(data)
  }, [textOf(data)])
  const join = useCallback(
    () => (presence.current = client.entity(type, key).presence(latest.current)),
    [client, type, key],
  )
  return { ...useLive(join), id: presence.current?.id }
}

/** A new `open` never shows the value of the previous one. */
function useLive<T>(open: () => Live<T>): LiveState<T> {
  const [last, setLast] = useState<{ open: unknown; state: LiveState<T> }>()
  useEffect(() => {
    let live: Live<T>
    try {
      live = open()
    } catch (error) {
      setLast({ open, state: { ...loading, status: 'failed', error: error as Fault } })
      return undefined
    }
    const unsubscribe = live.subscribe((state) => setLast({ open, state }))
    return () => {
      unsubscribe()
      live.close()
    }
  }, [open])
  return last?.open === open ? last.state : loading
}

/** A value that was read for one user is never shown after the login has changed, or after the watch was refused. */
function useInitial<T>(
  { loginCount }: Client,
  state: LiveState<T>,
  initial: InitialValue<T> | undefined,
): LiveState<T> {
  return useMemo(() => {
    if (initial === undefined) return state
    const use = initialUses.get(initial) ?? { loginCount, wasRefused: false }
    initialUses.set(initial, use)
    use.wasRefused ||= state.status === 'failed'
    const isShown = state.status === 'loading' && use.loginCount === loginCount && !use.wasRefused
    return isShown ? { ...state, status: 'stale', value: initial.value } : state
  }, [state, initial, loginCount])
}

function textOf(value: unknown): string {
  return JSON.stringify(toExactJson(value))
}
