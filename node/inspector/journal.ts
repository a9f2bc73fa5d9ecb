// The cluster-wide reads behind the journal page.
import { nodeJournalActors, nodeReplay, ownerOf } from '../commands/built-in/journal/journal-actors.ts'
import { queryNodes } from '../commands/admin/statistics/node-query.ts'
import { runRemote } from '../commands/framework/dispatch/command-client.ts'
import type { JournalActor } from '../commands/built-in/journal/ls.ts'
import type { Node } from '../node.ts'
import type { ReplayStep } from '../commands/built-in/journal/replay.ts'

/** Durable actors that the inspector lists at once. */
const journalRowsMax = 200

export async function durableActors(node: Node, glob: string | undefined): Promise<JournalActor[]> {
  const answers = await queryNodes(node, nodeJournalActors, { glob, limit: journalRowsMax })
  return answers
    .flatMap(({ data }) => data ?? [])
    .toSorted((a, b) => (a.path < b.path ? -1 : 1))
    .slice(0, journalRowsMax)
}

export async function replayRange(
  node: Node,
  input: { actor: string; from: number; to: number },
  signal: AbortSignal,
): Promise<ReplayStep[]> {
  const { coordinator, cluster } = node
  const owner = ownerOf(node, input.actor)
  if (coordinator === undefined || owner === undefined || owner === cluster?.member)
    return await nodeReplay.run(node, input, signal)
  return (await runRemote(
    { coordinator, thread: -owner, name: nodeReplay.name, input },
    signal,
  )) as ReplayStep[]
}
