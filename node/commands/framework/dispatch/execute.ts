// Runs a command on its target nodes and merges the results.
import { expired } from '../../../../runtime/time/timeout.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { targetNodes, nodeTimedOut } from './fan-out.ts'
import { executeOnNode } from './execute-on-node.ts'
import { answerOfNode, withMovingRoots } from './moving-roots.ts'
import { runOnMember } from './command-client.ts'
import { executeStream } from './execute-stream.ts'
import type { FanOut, TargetNodes } from './fan-out.ts'
import type { CommandRun, Incomplete } from './execute-on-node.ts'
import type { Member } from '../../../../runtime/cluster/state/member.ts'
import type { CommandNode, CommandContext } from '../context.ts'
import type { NodeResult } from './location.ts'
import type { Command } from '../define.ts'

/** Timeout for a remote node; longer than that node's timeout for its own threads. */
export const nodesMsMax = 3_000

interface Round<I, D> extends CommandRun<I, D> {
  readonly across: FanOut<I, D>
}

/** Runs a built-in command of either kind, and returns its result or its stream. */
export function runOnNode(
  node: CommandNode,
  command: Command,
  input: unknown,
  context: CommandContext,
): unknown {
  return (command.answers === 'once' ? execute : executeStream)(node, command, input, context)
}

/**
 * Runs a command that has one result. All fan-out to nodes happens here.
 * @throws {Fault} the command's faults; `thread-lost` or `node-lost` with an unknown outcome for a mutating command
 */
export function execute<I, D>(
  node: CommandNode,
  command: Command<I, D>,
  input: I,
  context: CommandContext,
): D | Promise<D> {
  const across = command.across as FanOut<I, D> | undefined
  if (across === undefined || context.isRemote === true) return executeOnNode(node, command, input, context)
  const asked = targetNodes(node, command.name, { input, unasked: across.unasked(input) })
  if (asked !== undefined) return inNodes({ node, command, across, input, context }, asked)
  if (across.listing === undefined || node.coordinator === undefined)
    return executeOnNode(node, command, input, context)
  return listOwn({ node, command, input, context })
}

async function listOwn<I, D>(run: CommandRun<I, D>): Promise<D> {
  const data = await answerOfNode(run)
  return await withMovingRoots(run, data, new Map([[run.node.name, data]]))
}

type Answer<D> = NodeResult<D> | { readonly node: string; readonly silence: string }

async function inNodes<I, D>(round: Round<I, D>, { members, isOwn, isNamed }: TargetNodes): Promise<D> {
  const own = isOwn ? [inOwn(round)] : []
  const answers = await Promise.all([...own, ...members.map((member) => inMember(round, member, isNamed))])
  const parts = answers.filter((answer) => 'data' in answer)
  const rest = answers.filter((answer) => 'silence' in answer)
  const silent = rest.filter(({ silence }) => silence === timedOut).map(({ node }) => node)
  const refused = rest
    .filter(({ silence }) => silence !== timedOut)
    .map(({ node, silence }) => ({ node, code: silence }))
  const lacking: Incomplete = {
    ...(silent.length === 0 ? {} : { silentNodes: silent }),
    ...(refused.length === 0 ? {} : { refusedNodes: refused }),
  }
  const merged = round.across.merge(parts, round.input)
  const byNode = new Map(parts.map(({ node, data }) => [node, data]))
  return { ...(await withMovingRoots(round, merged, byNode)), ...lacking }
}

/** Marks a timeout; any other value is a fault code. */
const timedOut = ''

async function inOwn<I, D>({ node, command, input, context }: Round<I, D>): Promise<Answer<D>> {
  return {
    node: node.name,
    data: await answerOfNode({ node, command, input, context: { ...context, isRemote: true } }),
  }
}

async function inMember<I, D>(round: Round<I, D>, member: Member, isNamed: boolean): Promise<Answer<D>> {
  const { node, command, input, context } = round
  const { signal } = context
  try {
    const data = await runOnMember(node, member.number, { name: command.name, input, ms: nodesMsMax, signal })
    // The remote node runs the same command, so the result has type D.
    if (data !== expired) return { node: member.name, data: data as D }
    if (isNamed) throw nodeTimedOut(member.name, command.name, nodesMsMax)
    return { node: member.name, silence: timedOut }
  } catch (error) {
    if (isNamed || signal.aborted || !Fault.is(error)) throw error
    return { node: member.name, silence: error.code === 'node-lost' ? timedOut : error.code }
  }
}
