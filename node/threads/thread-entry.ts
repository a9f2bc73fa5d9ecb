// Entry point of a worker thread.
import { bootstrapWorker } from './worker-inside.ts'

await bootstrapWorker()
