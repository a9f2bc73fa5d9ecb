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
  const shared =
    known === undefined || known.live.state.status === 'failed' ? { live: open(), users: 0 } : known
  const { live } = shared
  watches.set(client, bySubject.set(subject, shared))
  shared.users++
  return {
    get state() {
      return live.state
    },
    subscribe: (listener) => live.subscribe(listener),
    caughtUp: () => live.caughtUp(),
    close() {
      if (--shared.users > 0) return
      if (bySubject.get(subject) === shared) bySubject.delete(subject)
      live.close()
    },
  }
}
