// Subprocess entry that only imports a node's dependencies: the lower bound for startup.
import { inputOf, tell } from './parent.ts'
import { enableCompileCache } from 'node:module'

enableCompileCache()
const beforeMs = performance.now()
const modules = await inputOf<readonly string[]>()
const waitedMs = performance.now() - beforeMs
for (const name of modules) await import(name)
tell({ 'start/ready': performance.now() - waitedMs, 'start/rss': process.memoryUsage.rss() })
