// Subprocess entry: measures the time from process start until a node is up, and its memory.
import { inputOf, tell } from './parent.ts'
import { enableCompileCache } from 'node:module'
import type { BenchNodeOptions } from './bench-node.ts'

// As the command `troupe` does.
enableCompileCache()
const { startNode } = await import('troupe')
// Exclude the time spent waiting for input.
const beforeMs = performance.now()
const { name, ...cluster } = await inputOf<BenchNodeOptions>()
const waitedMs = performance.now() - beforeMs
const node = await startNode({ name, cluster })
const readyMs = performance.now() - waitedMs
tell({ 'start/ready': readyMs, 'start/rss': process.memoryUsage.rss() })
await node.stop()
