// The program of a graph's thread.
import { receiveMessageOnPort, workerData } from 'node:worker_threads'
import { outcomeOf, valueOf } from './messages.ts'
import type { Call, Outcome, ThreadData } from './messages.ts'

const { job, port, answered } = workerData as ThreadData

/** Blocks this thread, because a sandbox's host functions are synchronous. */
function askMain(question: Call): unknown {
  Atomics.store(answered, 0, 0)
  port.postMessage(question, [])
  // The notification of the previous answer may arrive late.
  while (Atomics.load(answered, 0) === 0) Atomics.wait(answered, 0, 0)
  return valueOf(receiveMessageOnPort(port)?.message as Outcome)
}

const jobs: Record<typeof job, () => Promise<object>> = {
  queries: async () => new (await import('../query/index-reader.ts')).IndexReader(),
  tables: async () => new (await import('../tables/table-stage.ts')).TableStage(),
  agents: async () => new (await import('../agents/agent-sandboxes.ts')).AgentSandboxes(askMain),
}
const target = (await jobs[job]()) as Record<string, (...args: unknown[]) => unknown>

port.on('message', ({ method, args }: Call) => {
  void outcomeOf(() => target[method]?.(...args)).then((outcome) => port.postMessage(outcome, []))
})
