// Imported before a node starts. Node.js has already raised its own limit by then, so `ulimit` would have to lower both.
import { execFileSync } from 'node:child_process'
import { isMainThread } from 'node:worker_threads'

if (isMainThread) execFileSync('prlimit', [`--pid=${process.pid}`, '--nofile=400:400'])
