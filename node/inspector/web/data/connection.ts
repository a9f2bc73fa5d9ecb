// The page's one WebSocket connection.
import { connect } from '../../../client/index.ts'
import { Store } from './store.ts'

type Client = ReturnType<typeof connect>

export const isConnected: Store<boolean> = new Store(false)
let current: Client | undefined

export function client(): Client {
  if (current === undefined) {
    current = connect(location.origin)
    current.onStatus((status) => isConnected.set(status === 'open'))
  }
  return current
}

/** Runs a command as the signed-in user. */
export async function call<T = unknown>(name: string, input: object = {}): Promise<T> {
  return (await client().call(name, { ...input })) as T
}

/** Replaces the connection, because the session cookie is only sent in the handshake. */
export function reconnect(): void {
  current?.close()
  current = undefined
  isConnected.set(false)
  client()
}
