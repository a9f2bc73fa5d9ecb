// The workloads `replace-blocked` and `replace-crashed`: a thread is lost, and its actors answer again from another one.
import { BareThreads } from './bare-threads.ts'
import { echo, threadKiller } from './actors.ts'
import { startThreadedNode } from './troupe-node.ts'
import type { Ref } from 'troupe'
import type { EchoProtocol } from './actors.ts'
import type { Repetition, Workload } from '../workload.ts'

export const replaceBlocked: Workload = { troupe: () => troupe('block', 'replace-blocked/time') }
export const replaceCrashed: Workload = { troupe: () => troupe('crash', 'replace-crashed/time'), limit }

/** Uses a new node per repetition, because repeated failures would exceed the restart limit. */
async function troupe(how: 'block' | 'crash', figure: string): Promise<Repetition> {
  return async () => {
    await using node = await startThreadedNode(2)
    const bystander = await node.spawn(echo, { name: 'bystander', place: { thread: 1 } })
    const culprit = await node.spawn(threadKiller, { name: 'culprit', place: { thread: 1 } })
    await bystander.ask('echo', 'before')
    const startMs = performance.now()
    culprit.tell(how)
    await answered(bystander)
    return { [figure]: performance.now() - startMs }
  }
}

/** The first ask follows the fatal message on the same link, so only the replacement thread can reply. */
async function answered(ref: Ref<EchoProtocol>): Promise<void> {
  for (;;) {
    try {
      await ref.ask('echo', 'after')
      return
    } catch {
      // The ask was lost, or the actor has not restarted yet.
      await new Promise((resolve) => setImmediate(resolve))
    }
  }
}

async function limit(): Promise<Repetition> {
  const threads = new BareThreads('limit', 1)
  await threads.request(1, { name: 'answer' })
  return async () => {
    const startMs = performance.now()
    await threads.replace(1)
    return { 'replace-crashed/time': performance.now() - startMs }
  }
}
