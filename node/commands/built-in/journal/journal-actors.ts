// Lists and replays durable actors on the node that owns their records, whether they are running or not.
import { askThread } from '../../framework/dispatch/gather.ts'
import { inputOf } from '../../framework/input.ts'
import { journalLs } from '../journal/ls.ts'
import { replay, replaySteps } from '../journal/replay.ts'
import { threadOf } from '../../framework/dispatch/actor-home.ts'
import { execute } from '../../framework/dispatch/execute.ts'
import type { JournalActor, JournalLsInput } from '../journal/ls.ts'
import type { CommandNode } from '../../framework/context.ts'
import type { NodeQuery } from '../../admin/statistics/node-query.ts'
import type { Probe } from '../../framework/dispatch/probe.ts'
import type { ReplayInput, ReplayStep } from '../journal/replay.ts'

/** Records that the inspector replays in one request. */
const replayedRecordsMax = 100

/** The member that owns a path's records; undefined without a cluster or an owner. */
export function ownerOf({ cluster }: CommandNode, path: string): number | undefined {
  const shard = cluster?.facts.shardOf(path)
  return [cluster?.facts.under(path)?.member, shard?.from, shard?.owner].find(Boolean)
}

export const nodeJournalActors: NodeQuery<JournalActor[]> = {
  name: 'node-journal',
  async run(node, given, signal) {
    if (node.runtime.host.durability === undefined) return []
    const input = inputOf(journalLs, { ...(given as object) }) as unknown as JournalLsInput
    const { actors } = await execute(node, journalLs, input, { signal })
    return actors.filter(({ path }) => ownerOf(node, path) === node.cluster?.member)
  },
}

export const replayProbe: Probe<ReplayInput, Promise<ReplayStep[]>> = {
  name: 'thread-replay',
  run(local, input) {
    const to = Math.min(input.to ?? Infinity, (input.from ?? 1) + replayedRecordsMax - 1)
    return Array.fromAsync(replaySteps(local, { ...input, to }, new AbortController()))
  },
}

/** Runs in the actor's thread, which knows its definition and the arguments of its state factory. */
export const nodeReplay: NodeQuery<ReplayStep[]> = {
  name: 'node-replay',
  async run(node, given, signal) {
    const input = inputOf(replay, { ...(given as object) }) as unknown as ReplayInput
    const home = node.coordinator?.directory.homes.under(input.actor)
    if (node.coordinator === undefined || home === undefined) return await replayProbe.run(node, input)
    return (
      await askThread(
        node,
        { location: threadOf(node.coordinator, home), question: replayProbe, input },
        signal,
      )
    ).data
  },
}
