// Hooks that keep a component's data current: commands, streams, live feeds and topics.
import { useEffect, useEffectEvent, useState } from 'react'
import { applyChanges } from '../../delta.ts'
import { client, isConnected } from './connection.ts'
import { loadSession } from './session.ts'
import { Store, useStore } from './store.ts'
import type { Change } from '../../delta.ts'

export interface Result<T> {
  /** The last result, which is kept if a later request fails. */
  readonly data: T | undefined
  readonly error: Error | undefined
}

export interface Query<T> extends Result<T> {
  readonly isLoading: boolean
  refresh(): void
}

export interface StreamState<T> {
  readonly records: readonly T[]
  readonly latest: T | undefined
  readonly error: Error | undefined
  readonly isDone: boolean
}

const pending = { data: undefined, error: undefined }
const noRecords = { records: [], latest: undefined, error: undefined, isDone: false }
const retryMs = 2_000

const revision = new Store(0)
const isVisible = new Store(!document.hidden)
document.addEventListener('visibilitychange', () => isVisible.set(!document.hidden))

/** Runs every `useCommand` on the page again. */
export function refreshAll(): void {
  revision.set(revision.get() + 1)
}

export function mapResult<T, U>({ data, error }: Result<T>, map: (data: T) => U): Result<U> {
  return { data: data === undefined ? undefined : map(data), error }
}

/** Runs a command, again when its input changes or after `refreshMs`. A null input skips it. */
export function useCommand<T>(
  name: string,
  input: object | null = {},
  { refreshMs }: { readonly refreshMs?: number | undefined } = {},
): Query<T> {
  const key = JSON.stringify([name, input])
  const [result, update] = useKeyedState<Result<T>>(key, pending)
  const [refreshes, setRefreshes] = useState(0)
  const isEnabled = useStore(isVisible) && input !== null
  useRequest(
    [key, refreshes, useStore(revision)].join(),
    { isEnabled, repeatMs: refreshMs },
    {
      async run(signal) {
        const data = (await client().call(name, { ...input }, { signal })) as T
        if (!signal.aborted) update(() => ({ data, error: undefined }))
      },
      fail: (error) => update(({ data }) => ({ data, error })),
    },
  )
  return {
    ...result,
    isLoading: input !== null && result === pending,
    refresh: () => setRefreshes((count) => count + 1),
  }
}

/** Collects the last `keep` records of a streaming command. It starts again after a reconnection. */
export function useStream<T>(
  name: string,
  input: object | null = {},
  { keep = 500 }: { readonly keep?: number } = {},
): StreamState<T> {
  const key = JSON.stringify([name, input])
  const [state, update] = useKeyedState<StreamState<T>>(key, noRecords)
  useRequest(
    key,
    { isEnabled: input !== null },
    {
      async run(signal) {
        update(() => noRecords)
        for await (const latest of client().stream(name, { ...input }, { signal }) as AsyncIterable<T>) {
          if (signal.aborted) return
          update((last) => ({ ...last, latest, records: [...last.records, latest].slice(-keep) }))
        }
        if (!signal.aborted) update((last) => ({ ...last, isDone: true }))
      },
      fail: (error) => update((last) => ({ ...last, error, isDone: true })),
    },
  )
  return state
}

/** Follows a feed of a snapshot and deltas while the tab is visible. Old data stays until new data arrives. */
export function useFeed<T>(name: string, input: object = {}): Result<T> {
  const [result, setResult] = useState<Result<T>>(pending)
  useRequest(
    JSON.stringify([name, input]),
    { isEnabled: useStore(isVisible), repeatMs: retryMs },
    {
      async run(signal) {
        let data: unknown
        for await (const changes of client().stream(name, { ...input }, { signal })) {
          if (signal.aborted) return
          data = applyChanges(data, changes as Change[])
          setResult({ data: data as T, error: undefined })
        }
      },
      fail: (error) => setResult(({ data }) => ({ data, error })),
    },
  )
  return result
}

// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the caller names the message type
export function useTopic<T>(topic: string | null, onMessage: (message: T) => void): void {
  const receive = useEffectEvent((message: unknown) => onMessage(message as T))
  useEffect(() => (topic === null ? undefined : client().subscribe(topic, receive)), [topic])
}

/** State that returns to its initial value when the key changes. */
function useKeyedState<S>(key: string, initial: S): [S, (change: (state: S) => S) => void] {
  const [stored, store] = useState({ key, state: initial })
  const stateOf = (entry: typeof stored): S => (entry.key === key ? entry.state : initial)
  return [stateOf(stored), (change) => store((last) => ({ key, state: change(stateOf(last)) }))]
}

/** Runs a request while connected, and cancels it when the key changes. */
function useRequest(
  key: string,
  { isEnabled, repeatMs }: { readonly isEnabled: boolean; readonly repeatMs?: number | undefined },
  request: { run(signal: AbortSignal): Promise<void>; fail(error: Error): void },
): void {
  const isActive = useStore(isConnected) && isEnabled
  useEffect(() => {
    if (!isActive) return undefined
    const controller = new AbortController()
    const { signal } = controller
    let timer: number | undefined
    const attempt = async (): Promise<void> => {
      try {
        await request.run(signal)
      } catch (error) {
        const { code = '' } = error as { code?: unknown }
        if (typeof code === 'string' && code.startsWith('auth-')) void loadSession()
        // The shell reports a lost connection once for the whole page.
        if (!signal.aborted && code !== 'connection-lost') request.fail(error as Error)
      }
      if (repeatMs !== undefined && !signal.aborted) timer = window.setTimeout(() => void attempt(), repeatMs)
    }
    void attempt()
    return () => {
      controller.abort()
      clearTimeout(timer)
    }
  }, [key, isActive, repeatMs])
}
