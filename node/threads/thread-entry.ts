// Entry point of a worker thread.
import { bootstrapWorker } from './worker-bootstrap.ts'

await bootstrapWorker()
