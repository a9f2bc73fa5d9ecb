// The signed-in user, with the roles and pages that the server grants.
import { call, isConnected, reconnect } from './connection.ts'
import { Store, useStore } from './store.ts'
import type { Caller } from '../../../commands/framework/access.ts'

export interface Session {
  readonly caller: Caller
  readonly roles: readonly string[]
  readonly node: string
  readonly apps: readonly string[]
  readonly pages: readonly {
    readonly id: string
    readonly title: string
    readonly role: string
    readonly app: string
    readonly icon?: string
    readonly isListed: boolean
    readonly hasModule: boolean
    readonly isHome?: boolean
  }[]
  /** Only decides what is shown: the server checks every request. */
  can(role: string): boolean
}

export const session: Store<Session | undefined> = new Store<Session | undefined>(undefined)

const refreshMs = 30_000
const retryMs = 2_000
let timer: number | undefined

export function useSession(): Session {
  // Pages are rendered only after the session has loaded.
  return useStore(session) as Session
}

/** Loads the session and keeps it current, so that an expired login leads back to the sign-in page. */
export async function loadSession(): Promise<void> {
  const response = await request({ method: 'GET' }).catch(() => undefined)
  clearTimeout(timer)
  timer = window.setTimeout(() => void loadSession(), isConnected.get() ? refreshMs : retryMs)
  if (response === undefined) return
  const loaded = (await response.json()) as Omit<Session, 'can'>
  const { caller, roles } = loaded
  const granted = new Set(['public', ...(caller.kind === 'anonymous' ? [] : ['user']), ...roles])
  if (caller.id !== session.get()?.caller.id) reconnect()
  session.set({ ...loaded, can: (role) => granted.has(role) || granted.has('admin') })
}

/** Exchanges a token for the session cookie. */
export async function signIn(token: string): Promise<void> {
  await request({
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ token }),
  })
  await loadSession()
}

export async function signOut(): Promise<void> {
  // Revokes a password login. The cookie is removed even if that fails.
  if (session.get()?.caller.kind === 'user') await call('logout').catch(() => undefined)
  await request({ method: 'DELETE' })
  await loadSession()
}

async function request(init: RequestInit): Promise<Response> {
  const response = await fetch('/api/v1/session', init)
  if (response.ok) return response
  const body = (await response.json().catch(() => ({}))) as { error?: object }
  throw Object.assign(new Error(`The server responded with status ${response.status}`), body.error)
}
