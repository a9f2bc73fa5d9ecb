// The thread that runs SQLite, so that a slow query cannot block the main thread.
import { workerData } from 'node:worker_threads'
import { SqliteFile } from './sqlite-file.ts'
import type { MessagePort } from 'node:worker_threads'
import type { SqliteReply, SqliteRequest } from './sqlite-file.ts'

const { path, port } = workerData as { path: string; port: MessagePort }
const file = new SqliteFile(path)

function replyTo(request: SqliteRequest): SqliteReply {
  try {
    return { rows: file.run(request) }
  } catch (error) {
    return { error: String(error) }
  }
}

port.on('message', (requests: readonly SqliteRequest[] | null) => {
  if (requests !== null) return port.postMessage(requests.map(replyTo), [])
  file.close()
  port.close()
})
