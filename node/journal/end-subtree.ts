// Appends a tombstone to the records of an actor and of everything below its path.
import { endStream } from '../../runtime/durable/stream-writes.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { headsBelow } from './heads-below.ts'
import { erasureCause } from '../../runtime/durable/state/erasure-mark.ts'
import type { Clock } from '../../runtime/contracts/clock.ts'
import type { Durability } from '../../runtime/durable/durable-context.ts'
import type { Journal } from '../../runtime/contracts/journal.ts'

/** Attempts to delete the stored data of an actor that keeps restarting, and so claims that data again. */
const attemptsMax = 10

/** Each stream with the epoch of its tombstone. */
export type EndedStreams = readonly (readonly [id: string, epoch: number])[]

/** @throws {Fault} those of `Journal.recover` and `Journal.append` */
export async function endSubtree(durability: Durability, clock: Clock, path: string): Promise<EndedStreams> {
  const end = async (id: string): Promise<readonly [string, number]> => {
    for (let attempt = 1; ; attempt++) {
      try {
        return [id, await endStream(durability, id, clock.wall(), erasureCause)]
      } catch (error) {
        if (attempt === attemptsMax || !Fault.is(error) || error.code !== 'journal-fenced') throw error
      }
    }
  }
  // On a cluster, this first claim also fetches the records of the descendants.
  const top = await end(path)
  const ended: (readonly [string, number])[] = []
  for (const id of await streamsWithin(durability.journal, path))
    ended.push(id === path ? top : await end(id))
  return ended
}

/** The ids that have records, at a path and below it. */
export async function streamsWithin(journal: Journal, path: string): Promise<string[]> {
  const below = await Array.fromAsync(headsBelow(journal, `${path}/`), ({ id }) => id)
  return (await journal.head(path)) === undefined ? below : [path, ...below]
}
