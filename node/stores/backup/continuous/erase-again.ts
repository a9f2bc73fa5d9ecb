// Repeats, in a restored journal, the erasures that came after its cut.
import { appendTo } from '../../../../runtime/durable/stream-writes.ts'
import { storedDecisions } from '../../../../runtime/durable/transaction/stored-decisions.ts'
import { BodyCodec } from '../../../journal/commit-codec.ts'
import { endSubtree, streamsWithin } from '../../../journal/end-subtree.ts'
import { openSystemJournal } from '../../../journal/system-journal.ts'
import { readCommitted } from '../../../cluster/commit-feed/committed-records.ts'
import { endIfOlder } from '../../../cluster/mirrors/erasure/local-eraser.ts'
import type { Clock } from '../../../../runtime/contracts/clock.ts'
import type { Append, Journal } from '../../../../runtime/contracts/journal.ts'

export async function eraseAgain(
  folder: string,
  node: { readonly name: string; readonly clock: Clock; readonly isCluster: boolean },
  paths: readonly string[],
): Promise<void> {
  const { clock } = node
  const codec = new BodyCodec(String)
  const journal = await openSystemJournal(folder, node)
  try {
    for (const path of paths) {
      const timers = await storedDecisions(
        codec,
        async (from) => (await readCommitted(journal, undefined, [{ path, from }]))?.[0]?.records ?? [],
      )
      // Only the council gives out the epochs of a cluster.
      if (node.isCluster)
        for (const id of await streamsWithin(journal, path))
          await endIfOlder({ journal, clock }, id, Infinity)
      else await endSubtree({ journal, codec }, clock, path)
      // Without its decisions, entities that are still prepared would abort what others have committed.
      if (timers.length > 0) {
        const body = codec.encode({ timers }, `keep the decisions of "${path}"`)
        await appendAfterEnd(journal, { id: path, body, atMs: clock.wall() })
      }
    }
    await journal.purge()
  } finally {
    await journal.close()
  }
}

async function appendAfterEnd(journal: Journal, record: Pick<Append, 'id' | 'body' | 'atMs'>): Promise<void> {
  const { id } = record
  const { seq = 0, epoch: owner = 0 } = (await journal.head(id)) ?? {}
  const epoch = (await journal.read(id, seq, 1))[0]?.epoch ?? owner
  await journal.follow(id, owner)
  try {
    await appendTo(journal, { ...record, owner, epoch, seq: seq + 1, kind: 'whole', tags: [], wakeMs: 0 })
  } finally {
    journal.release(id, owner)
  }
}
