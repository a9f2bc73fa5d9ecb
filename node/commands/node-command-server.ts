// Serves admin commands to other cluster members, with separate streams and limits per member.
import { escapeText } from '../../runtime/faults/escape.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { gather } from './framework/dispatch/gather.ts'
import { inputOf } from './framework/input.ts'
import { nodeEvents } from './built-in/actors/inspect/event-streams.ts'
import { eventsProbeInput, pathsInput, talliesInput } from './admin/probes/probe-input.ts'
import { paths } from './framework/dispatch/paths.ts'
import { answerOfNode } from './framework/dispatch/moving-roots.ts'
import { executeStreamOnNode } from './framework/dispatch/execute-stream.ts'
import { nodeQueries } from './query-registry.ts'
import { nodeStats, nodeStatsName } from './admin/probes/node-stats.ts'
import { tallies, talliesOf } from './admin/probes/message-counts.ts'
import { CommandServer } from './command-server.ts'
import { builtInCommands } from './built-in/registry.ts'
import { nodeSteps, traceRequestOf } from './admin/tracing/cluster-trace.ts'
import { threadTrace } from './admin/tracing/thread-trace.ts'
import { isMessageStep } from './admin/tracing/step.ts'
import { requestOf, trace } from './built-in/actors/inspect/trace.ts'
import type { Command } from './framework/define.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { CommandNode } from './framework/context.ts'
import type { CommandRequest } from '../hosting/thread-rpc/command-protocol.ts'
import type { CommandRunner } from './command-server.ts'
import type { TraceInput } from './built-in/actors/inspect/trace.ts'

/** Starts serving. A member's commands are cancelled when its membership or this node's ends. */
export function serveAdminCommands(node: CommandNode, cluster: Cluster): void {
  const server = new NodeCommandServer(node)
  cluster.peerRpc.onCommand = (order, member) => server.handle(order, member)
  const { directory } = cluster.councilClient
  directory.watch(
    (change) => {
      if (change.type === 'member-ended') server.ended(change.member.number)
    },
    () => server.keep((member) => directory.facts.member(member) !== undefined),
  )
}

export class NodeCommandServer {
  readonly #node: CommandNode
  readonly #runner: CommandRunner
  readonly #servers = new Map<number, CommandServer>()

  constructor(node: CommandNode) {
    this.#node = node
    this.#runner = onNode(node)
  }

  /** Handles a member's request. @throws {Fault} `command-unknown` `streams-full`, and the command's faults */
  handle(order: CommandRequest, member: number): Promise<string> {
    let server = this.#servers.get(member)
    if (server === undefined) {
      server = new CommandServer(this.#node, this.#runner)
      this.#servers.set(member, server)
    }
    return server.handle(order)
  }

  /** Cancels the commands of a former member. */
  ended(member: number): void {
    this.#servers.get(member)?.close()
    this.#servers.delete(member)
  }

  keep(isMember: (member: number) => boolean): void {
    for (const member of this.#servers.keys()) if (!isMember(member)) this.ended(member)
  }
}

/** Remote input is validated like console input. */
function onNode(node: CommandNode): CommandRunner {
  return {
    run(name, input, signal) {
      if (name === nodeStatsName) return nodeStats(node, signal)
      const query = nodeQueries.find((one) => one.name === name)
      if (query !== undefined) return query.run(node, input, signal)
      if (name === paths.name) return pathsOf(node, input, signal)
      if (name === tallies.name) return talliesOf(node, talliesInput(input), signal)
      const command = named(name, 'once')
      return answerOfNode({
        node,
        command,
        input: checkedInput(command, input),
        context: { signal, isRemote: true },
      })
    },
    open(name, input, signal) {
      if (name === 'news') return nodeEvents(node, eventsProbeInput(input), signal)
      if (name === threadTrace.name) return nodeSteps(node, traceRequestOf(input), signal)
      if (name === trace.name)
        return messageSteps(
          node,
          inputOf(trace, Object(input) as Record<string, unknown>) as unknown as TraceInput,
          signal,
        )
      const command = named(name, 'stream')
      return executeStreamOnNode(node, command, checkedInput(command, input), { signal, isRemote: true })
    },
  }
}

/** A node of the previous release sends `trace` itself to the actor's node, and knows only the steps of messages. */
async function* messageSteps(node: CommandNode, input: TraceInput, signal: AbortSignal): AsyncGenerator {
  const ending = new AbortController()
  let left = input.count
  try {
    for await (const step of nodeSteps(node, requestOf(input), AbortSignal.any([signal, ending.signal]))) {
      if (!isMessageStep(step)) continue
      yield step
      if (--left === 0) return
    }
  } finally {
    ending.abort()
  }
}

function named(name: string, answers: Command['answers']): Command {
  const command = builtInCommands.find((one) => one.name === name && one.answers === answers)
  if (command !== undefined) return command
  throw refused(name, 'unknown command')
}

/** @throws {Fault} `command-unknown` for local-only commands, and the faults of `inputOf` */
function checkedInput(command: Command, given: unknown): unknown {
  const known: Record<string, unknown> = {}
  const { sentBy, ...parameters } = Object(given) as Record<string, unknown>
  for (const [key, value] of Object.entries(parameters)) if (value !== undefined) known[key] = value
  const input = inputOf(command, known)
  if (
    command.across !== undefined ||
    command.where?.(input).in === 'home' ||
    command.subject?.(input) !== undefined
  )
    return typeof sentBy === 'string' ? { ...(input as object), sentBy } : input
  throw refused(command.name, 'the command is local only')
}

async function pathsOf(node: CommandNode, input: unknown, signal: AbortSignal): Promise<string[]> {
  const wanted = pathsInput(input)
  const { parts } = await gather(node, paths, { input: wanted, signal })
  return parts.flatMap(({ data }) => data).slice(0, wanted.limit)
}

function refused(name: string, why: string): Fault {
  return new Fault('command-unknown', `Cannot run "${escapeText(name, 60)}" for another node: ${why}`, {
    hint: "Run the same version on all nodes, or use the target node's console.",
  })
}
