// Marks the journal that has replaced a lost one. Both count their positions from the same start, so an image of the lost
// journal can be longer than its replacement, and would otherwise pass for it.
import { appendTo } from '../../../../runtime/durable/stream-writes.ts'
import type { ReplicationContext } from '../replication-context.ts'

/** Not replicated. Its only record is a tombstone with a tag. */
const streamId = '$replaced-journal'

/** The tag that this journal would have if it were the replacement that the council knows, unless it has that tag. */
export async function missingLossMarker(
  { facts, journal }: ReplicationContext,
  node: string,
): Promise<string | undefined> {
  const { lostPosition = 0 } = facts().journalOf(node) ?? {}
  if (lostPosition === 0) return undefined
  const tag = `$lost:${lostPosition}`
  return (await journal.find(streamId, tag).catch(() => undefined)) === undefined ? tag : undefined
}

/** Call once the council has registered the journal. @throws {Fault} those of `Journal.append` */
export async function writeLossMarker(context: ReplicationContext, node: string): Promise<void> {
  const { journal, clock } = context
  const tag = await missingLossMarker(context, node)
  if (tag === undefined) return
  const { epoch, seq } = await journal.recover(streamId, undefined, () => {})
  const record = { id: streamId, epoch, seq: seq + 1, kind: 'end', body: new Uint8Array(0) } as const
  await appendTo(journal, { ...record, atMs: clock.wall(), tags: [tag] }).finally(() =>
    journal.release(streamId, epoch),
  )
}
