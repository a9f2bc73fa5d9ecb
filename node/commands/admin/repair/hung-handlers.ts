// Ends the hung handlers of a failed canary, since an actor cannot return to the old version during a handler.
import { pause } from '../../../../runtime/time/pause.ts'
import { endHung, isHung } from '../../../hosting/entities/hung-handler.ts'
import { queryNodes, threadTimeoutMs } from '../statistics/node-query.ts'
import { gather } from '../../framework/dispatch/gather.ts'
import type { NodeQuery } from '../statistics/node-query.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { Probe } from '../../framework/dispatch/probe.ts'

const sweepMs = 250

export const endHungProbe: Probe<readonly string[], null> = {
  name: 'thread-end-hung',
  run({ runtime }, definitions) {
    const cells = runtime.cells().filter((cell) => definitions.includes(cell.definition.name))
    for (const cell of cells.filter((one) => isHung(one, 'kill')).toArray()) endHung(cell, 'kill')
    return null
  },
}

export const nodeEndHung: NodeQuery<null> = {
  name: 'node-end-hung',
  async run(node, given, signal) {
    const input = Array.isArray(given) ? given.map(String) : []
    await gather(node, endHungProbe, { input, signal, ms: threadTimeoutMs })
    return null
  },
}

/** Runs until the result is disposed. */
export function endHungHandlers(
  node: CommandNode,
  canaries: readonly string[],
  definitions: readonly string[],
): AsyncDisposable {
  const sweep = { isOver: definitions.length === 0 }
  async function repeat(): Promise<void> {
    for (; !sweep.isOver; await pause(node.runtime.host.clock, sweepMs))
      await Promise.allSettled(canaries.map((name) => queryNodes(node, nodeEndHung, definitions, name)))
  }
  const repeating = repeat()
  return {
    [Symbol.asyncDispose]() {
      sweep.isOver = true
      return repeating
    },
  }
}
