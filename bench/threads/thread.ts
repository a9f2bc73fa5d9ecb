// The `thread` workload: startup time and memory of a thread, measured in a fresh process per repetition.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import type { Peer, Repetition, Workload } from '../workload.ts'
import type { ThreadCost } from './thread-cost-entry.ts'

export const thread: Workload = {
  troupe: () => measureInChild('troupe'),
  limit: () => measureInChild('limit'),
}

async function measureInChild(peer: Peer): Promise<Repetition> {
  const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js'
  const entry = fileURLToPath(new URL(`./thread-cost-entry.${extension}`, import.meta.url))
  return async () => {
    const child = fork(entry, [peer])
    const message = once(child, 'message') as Promise<[ThreadCost]>
    const exit = once(child, 'exit')
    const broken = exit.then(([code]) => {
      throw new Error(`the ${peer} subprocess exited with code ${code}`)
    })
    const [{ readyMs, rssBytes }] = await Promise.race([message, broken])
    await exit
    return { 'thread/ready': readyMs, 'thread/rss': rssBytes }
  }
}
