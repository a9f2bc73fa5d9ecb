// The thread that runs SQLite, so that a slow query cannot block the main thread.
import { workerData } from 'node:worker_threads'
import { SqliteFile } from './sqlite-file.ts'
import type { MessagePort } from 'node:worker_threads'
import type { SqliteRequest } from './sqlite-file.ts'

const { path, port } = workerData as { path: string; port: MessagePort }
const file = new SqliteFile(path)

port.on('message', (request: SqliteRequest | null) => {
  if (request === null) {
    file.close()
    port.close()
    return
  }
  try {
    port.postMessage({ rows: file.run(request) }, [])
  } catch (error) {
    port.postMessage({ error: String(error) }, [])
  }
})
