// The client's time, randomness and sockets, which a simulation replaces.
import type { Timers } from '../../runtime/contracts/clock.ts'

export interface Platform extends Timers {
  /** From 0 to 1. */
  random(): number
  randomKey(): string
  /** Unix time, which also passes while the machine sleeps. */
  wall?(): number
  openSocket(url: string): Pick<WebSocket, 'addEventListener' | 'close' | 'readyState' | 'send'>
  /** Only in a page: whether its cookies belong to a user of the service. False if that cannot be found out. */
  readonly isSignedIn?: (url: string) => Promise<boolean>
  /** Only in a page: reports that the browser is online or the tab is visible again. Returns a function that stops it. */
  readonly onWake?: (listener: () => void) => () => void
}

export const systemPlatform: Platform = {
  now: () => performance.now(),
  alarm(atMs, run) {
    const timer = setTimeout(run, Math.max(0, Math.ceil(atMs - performance.now())))
    return { cancel: () => clearTimeout(timer) }
  },
  random: () => Math.random(),
  // `crypto.randomUUID` is missing on pages without HTTPS.
  wall: () => Date.now(),
  randomKey: () =>
    Array.from(crypto.getRandomValues(new Uint32Array(4)), (part) => part.toString(36)).join('-'),
  openSocket: (url) => new WebSocket(url),
  ...('document' in globalThis && { isSignedIn, onWake }),
}

function onWake(listener: () => void): () => void {
  const page = globalThis as Partial<EventTarget> & {
    document?: Partial<EventTarget> & { visibilityState?: string }
  }
  const ifVisible = (): void => (page.document?.visibilityState === 'hidden' ? undefined : listener())
  page.addEventListener?.('online', listener)
  page.document?.addEventListener?.('visibilitychange', ifVisible)
  return () => {
    page.removeEventListener?.('online', listener)
    page.document?.removeEventListener?.('visibilitychange', ifVisible)
  }
}

async function isSignedIn(url: string): Promise<boolean> {
  try {
    const response = await fetch(`${url}/api/v1/session`, {
      credentials: 'include',
      signal: AbortSignal.timeout(5_000),
    })
    return ((await response.json()) as { caller: { kind: string } }).caller.kind !== 'anonymous'
  } catch {
    return false
  }
}

/** Safari has `Promise.withResolvers` only from version 17.4. */
export function withResolvers<T = void>(): PromiseWithResolvers<T> {
  const resolvers = {} as PromiseWithResolvers<T>
  resolvers.promise = new Promise((resolve, reject) => void Object.assign(resolvers, { resolve, reject }))
  return resolvers
}
