// Repeats the login check of open operations. Those with the same request and token, as on one socket, share each check.
import { PeriodicCalls } from '../sockets/periodic-calls.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { Caller } from '../../../commands/framework/access.ts'
import type { RequestSource } from '../limits/request-guard.ts'

export interface Login {
  readonly token: string | undefined
  readonly request: RequestSource
}

/** Must handle a rejection. */
type Listener = (caller: Promise<Caller>) => void

interface Group {
  readonly listeners: Set<Listener>
  readonly stop: () => void
}

export class LoginChecks {
  readonly #groups = new WeakMap<RequestSource, Map<string | undefined, Group>>()
  readonly #calls: PeriodicCalls
  readonly #authenticate: (login: Login) => Caller | Promise<Caller>

  constructor(clock: Clock, everyMs: number, authenticate: (login: Login) => Caller | Promise<Caller>) {
    this.#calls = new PeriodicCalls(clock, everyMs)
    this.#authenticate = authenticate
  }

  /** Calls `listener` as each check begins. Returns a function that removes it. */
  add(login: Login, listener: Listener): () => void {
    const { request, token } = login
    const byToken = this.#groups.get(request) ?? new Map<string | undefined, Group>()
    const group = byToken.get(token) ?? this.#start(login)
    this.#groups.set(request, byToken.set(token, group))
    group.listeners.add(listener)
    return () => {
      if (!group.listeners.delete(listener) || group.listeners.size > 0) return
      group.stop()
      byToken.delete(token)
    }
  }

  #start(login: Login): Group {
    const due = (): void => {
      const caller = Promise.try(() => this.#authenticate(login))
      for (const listener of group.listeners) listener(caller)
    }
    const group: Group = { listeners: new Set(), stop: this.#calls.add(due) }
    return group
  }
}
