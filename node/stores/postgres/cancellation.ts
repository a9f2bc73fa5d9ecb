// Cancels a statement whose caller has given up. A lower `query_timeout` would instead end all connections, also the lease's.
import { connect } from 'node:net'
import type { Client, PoolClient } from 'pg'

/** Identifies the protocol's CancelRequest, which goes over a connection of its own and passes through a pooler. */
const cancelRequestCode = 80_877_102
const requestTimeoutMs = 5_000
/** The longest delay of a timer. */
const delayMsMost = 2 ** 31 - 1

/** Fails at the given time, so that the pool discards the connection and a late request cannot hit another statement. */
export async function cancellingAt<T>(atMs: number, client: PoolClient, statement: Promise<T>): Promise<T> {
  const { promise: cancelled, reject } = Promise.withResolvers<never>()
  let request: Promise<void> | undefined
  const cancel = (): void => void (request = requestCancel(client).then(() => reject(abandoned())))
  const timer = setTimeout(cancel, Math.min(delayMsMost, Math.max(1, atMs - performance.now())))
  try {
    const result = await Promise.race([statement, cancelled])
    return request === undefined ? result : await cancelled
  } finally {
    clearTimeout(timer)
  }
}

export function abandoned(): Error {
  return new Error('a query has outlasted its timeoutMs')
}

function requestCancel(client: PoolClient): Promise<void> {
  const { host, port, processID, secretKey } = client as unknown as Client &
    Record<'processID' | 'secretKey', number>
  const request = Buffer.alloc(16)
  for (const [index, value] of [request.length, cancelRequestCode, processID, secretKey].entries())
    request.writeInt32BE(value, 4 * index)
  const socket = host.startsWith('/') ? connect(`${host}/.s.PGSQL.${port}`) : connect(port, host)
  socket
    .setTimeout(requestTimeoutMs, () => socket.destroy())
    .resume()
    .write(request)
  // If the request is lost, the statement only runs to its end.
  return new Promise((resolve) => void socket.on('error', () => {}).on('close', () => resolve()))
}
