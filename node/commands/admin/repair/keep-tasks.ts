// Makes a root refuse a move that would interrupt a task. The root decides once it is paused, so no task can slip in.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { keepsTasksUntilMs } from '../../../../runtime/migration/quiesce.ts'
import { queryNodes, threadTimeoutMs } from '../statistics/node-query.ts'
import { gather } from '../../framework/dispatch/gather.ts'
import type { NodeQuery } from '../statistics/node-query.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { Probe } from '../../framework/dispatch/probe.ts'

/** Ends the refusal if the node that asked for it is lost. */
const leaseMs = 120_000

export const keepTasksProbe: Probe<{ path: string; isKept: boolean }, boolean> = {
  name: 'thread-keep-tasks',
  run({ runtime }, { path, isKept }) {
    const root = runtime.cellAt(path)
    if (root !== undefined) keepsTasksUntilMs.set(root, isKept ? runtime.host.clock.now() + leaseMs : 0)
    return root !== undefined
  },
}

export const nodeKeepTasks: NodeQuery<boolean> = {
  name: 'node-keep-tasks',
  async run(node, given, signal) {
    const { path, isKept } = Object(given) as Record<string, unknown>
    const input = { path: String(path), isKept: isKept === true }
    const { parts } = await gather(node, keepTasksProbe, { input, signal, ms: threadTimeoutMs })
    return parts.some(({ data }) => data)
  },
}

/** @throws {Fault} `move-busy` */
export async function keepTasks(node: CommandNode, path: string): Promise<AsyncDisposable> {
  const answers = await queryNodes(node, nodeKeepTasks, { path, isKept: true })
  const release = async (): Promise<void> =>
    void (await queryNodes(node, nodeKeepTasks, { path, isKept: false }))
  if (answers.some(({ data }) => data === true)) return { [Symbol.asyncDispose]: release }
  await release()
  throw new Fault('move-busy', `Cannot move "${path}": no thread confirms that its tasks would be kept`, {
    hint: 'Retry, or use "move", which interrupts tasks.',
  })
}
