// Lets all hooks of a client that watch the same thing use one watch.
import type { LiveState } from '../live.ts'

export interface Source<State> {
  readonly state: State
  subscribe(listener: (state: State) => void): () => void
  caughtUp(): Promise<void>
  close(): void
}

interface Shared {
  readonly live: Source<LiveState<unknown>>
  users: number
  /** It was opened in this turn of the event loop, so no write has been acknowledged since. */
  isNew: boolean
}

const watches = new WeakMap<object, Map<string, Shared>>()

/** The watch closes with its last user. A failed one is not shared, so that mounting a component tries again. */
export function shareWatch(
  client: object,
  subject: string,
  open: () => Source<LiveState<unknown>>,
): Source<LiveState<unknown>> {
  const bySubject = watches.get(client) ?? new Map<string, Shared>()
  const known = bySubject.get(subject)
  const shared = known === undefined || known.live.state.status === 'failed' ? share(open()) : known
  const { live } = shared
  watches.set(client, bySubject.set(subject, shared))
  shared.users++
  const listeners = new Set<(state: LiveState<unknown>) => void>()
  // The shared value may lack a write that was acknowledged just before this user came.
  let isBehind = !shared.isNew
  const current = (): LiveState<unknown> =>
    isBehind && live.state.status === 'live' ? { ...live.state, status: 'stale' } : live.state
  const publish = (): void => {
    for (const listener of listeners) listener(current())
  }
  const unsubscribe = live.subscribe(publish)
  if (isBehind)
    void live.caughtUp().then(() => {
      isBehind = false
      publish()
    })
  return {
    get state() {
      return current()
    },
    subscribe(listener) {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
    caughtUp: () => live.caughtUp(),
    close() {
      unsubscribe()
      if (--shared.users > 0) return
      if (bySubject.get(subject) === shared) bySubject.delete(subject)
      live.close()
    },
  }
}

function share(live: Shared['live']): Shared {
  const shared = { live, users: 0, isNew: true }
  queueMicrotask(() => (shared.isNew = false))
  return shared
}
