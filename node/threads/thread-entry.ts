// Entry point of a worker thread.
import { becomeThread } from './worker-inside.ts'

await becomeThread()
