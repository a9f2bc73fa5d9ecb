// Measures how long a graceful stop has waited for a single piece of the app's work, which C-ACCURACY does not count.
//
// Pieces are measured one by one, so a node that keeps taking new short work, or waits without any, gets no more time.
import { busy } from '../../../runtime/cell/cell-flags.ts'
import { awaitedWorkNote } from '../../testing/history/member-faults.ts'
import type { Cell } from '../../../runtime/cell/cell.ts'
import type { ClusterNode } from '../../testing/test-cluster.ts'
import type { Arena } from '../workloads/story.ts'
import type { CommandObserver, CommandRun } from './command-runs.ts'

const sampleMs = 500

export class AwaitedWork {
  readonly #commands = new Set<CommandRun>()

  readonly observeCommand: CommandObserver = (run) => {
    this.#commands.add(run)
    return () => void this.#commands.delete(run)
  }

  /** Resolves when the node's process has ended. */
  async watch(arena: Arena, member: ClusterNode): Promise<void> {
    const { cluster, recorder } = arena
    const firstSeenMs = new WeakMap<object, number>()
    let longestMs = 0
    for (await arena.sleep(sampleMs); member.clock.life !== 'dead'; await arena.sleep(sampleMs)) {
      // A node leaves that list when its stop begins.
      if (cluster.running.includes(member)) continue
      const nowMs = cluster.clock.now()
      for (const piece of this.#workOf(member)) {
        const sinceMs = firstSeenMs.get(piece) ?? nowMs
        firstSeenMs.set(piece, sinceMs)
        if (nowMs - sinceMs <= longestMs) continue
        longestMs = nowMs - sinceMs
        recorder.add(member.label, { type: 'note', kind: awaitedWorkNote, why: String(longestMs) })
      }
    }
  }

  #workOf({ node }: ClusterNode): object[] {
    // A stop does not wait for the tasks of other actors, which may never end.
    const isEntity = ({ path }: Cell): boolean => node.entityManager.register.find(path) !== undefined
    const cells = [...node.runtime.cells()].filter(({ definition }) => !definition.name.startsWith('$'))
    return [
      ...this.#commands.values().filter(({ context }) => context.node === node),
      ...cells.flatMap(messagesOf),
      ...cells.filter(isEntity).flatMap(tasksOf),
    ]
  }
}

/** The message of a running handler, and the messages that wait for it. */
function messagesOf({ flags, current, mailbox }: Cell): object[] {
  return (flags & busy) === 0 || current === undefined ? [] : [current, ...mailbox.peek(mailbox.count)]
}

/** Includes workflow steps, streams and read-only handlers. */
function tasksOf({ extrasIfAny }: Cell): object[] {
  return [...(extrasIfAny?.work?.activities.values() ?? [])].filter(
    ({ awaitedAs }) => awaitedAs !== undefined,
  )
}
