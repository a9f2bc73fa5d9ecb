// Runs a read-only query on every member, tolerating members that do not respond.
import { expired } from '../../../../runtime/time/timeout.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { runOnMember } from '../../framework/dispatch/command-client.ts'
import { targetNodes } from '../../framework/dispatch/fan-out.ts'
import type { CommandNode } from '../../framework/context.ts'

/** Timeout for a thread. A node has twice as long, so that one blocked thread does not hide the others. */
export const threadTimeoutMs = 1_000

/** Runs on a main thread. The input may come from another node, so `run` validates it. */
export interface NodeQuery<D> {
  readonly name: string
  run(node: CommandNode, input: unknown, signal: AbortSignal): Promise<D>
}

export interface NodeAnswer<D> {
  readonly node: string
  /** Undefined if the node did not respond or refused. */
  readonly data: D | undefined
  readonly tookMs: number
  /** The node runs a version without this query. */
  readonly isOutdated?: boolean
}

/** Returns the answers in the order of the node names. */
export async function queryNodes<D>(
  node: CommandNode,
  query: NodeQuery<D>,
  input: unknown,
  only?: string,
  timeoutMs: number = 2 * threadTimeoutMs,
): Promise<NodeAnswer<D>[]> {
  const { clock } = node.runtime.host
  const { members = [], isOwn = true } =
    targetNodes(node, query.name, { input: { node: only }, unasked: 'all' }) ?? {}

  async function ask(name: string, member?: number): Promise<NodeAnswer<D>> {
    const startMs = clock.now()
    const answer = (data?: D): NodeAnswer<D> => ({ node: name, data, tookMs: clock.now() - startMs })
    if (member === undefined) return answer(await query.run(node, input, new AbortController().signal))
    try {
      const data = await runOnMember(node, member, { name: query.name, input, ms: timeoutMs })
      if (data !== expired) return answer(data as D)
    } catch (error) {
      if (!Fault.is(error)) throw error
      if (error.code === 'command-unknown') return { ...answer(), isOutdated: true }
    }
    return answer()
  }

  const remote = members.map(({ name, number }) => ask(name, number))
  const answers = await Promise.all(isOwn ? [ask(node.name), ...remote] : remote)
  return answers.toSorted((a, b) => (a.node < b.node ? -1 : 1))
}
