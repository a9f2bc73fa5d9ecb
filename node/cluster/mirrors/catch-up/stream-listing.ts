// Lists, page by page, the streams of some shards in the local journal: those logged since a position, or all of them.
import { numberingSpan } from '../../../../runtime/contracts/journal.ts'
import type { JournalRecord } from '../../../../runtime/contracts/journal.ts'
import type { ReplicationContext } from '../replication-context.ts'
import type { ShardEpoch } from '../commit-status/late-records.ts'
import type { ReplicaVersion } from '../resume-point.ts'

/** Records or heads that one page examines. */
const pageCountMax = 2_048
/** Records are read with their bodies, so each read is sized by the previous one. */
const readCountFirst = 16
const pageBytesMax = 4_194_304

export type Listing =
  /** With `epochs`, a peer answers once it has stored the records of those shards' earlier owners. */
  | { readonly type: 'tip'; readonly epochs?: readonly ShardEpoch[] }
  | { readonly type: 'all'; readonly keys: readonly string[]; readonly after: string }
  /** `since` has each shard's own position, by the index of its key. */
  | {
      readonly type: 'changed'
      readonly keys: readonly string[]
      readonly since: readonly number[]
      readonly from: number
    }

export interface StreamPage {
  /** The journal's tip before the page was read. */
  readonly tip: number
  /** With the `markOf` their last records in this page, or `unknownMark`. */
  readonly streams: readonly (readonly [id: string, mark: string])[]
  /** `unreadable`: a damaged part of the log may hide changes. */
  readonly next: Listing | 'end' | 'unreadable'
}

export const unknownMark = ''
/** The mark of an ended stream has this suffix. */
export const endMark = '.'

type ListingDeps = Pick<ReplicationContext, 'journal' | 'ownership'>

/** Two copies of a stream are equal if their last records have the same mark. */
export function markOf({ seq, epoch, kind }: JournalRecord): string {
  return `${seq % numberingSpan} ${epoch}${kind === 'end' ? endMark : ''}`
}

export function versionIn(mark: string): ReplicaVersion {
  const [records = 0, epoch = 0] = mark.split(' ').map((part) => parseInt(part, 10))
  return { epoch, records }
}

export async function listStreams(deps: ListingDeps, listing: Listing): Promise<StreamPage> {
  if (listing.type === 'tip') return { tip: deps.journal.tip, streams: [], next: 'end' }
  return await (listing.type === 'all' ? listAll(deps, listing) : listChanged(deps, listing))
}

async function listAll(
  { journal, ownership }: ListingDeps,
  listing: Listing & { type: 'all' },
): Promise<StreamPage> {
  const { tip } = journal
  const keys = new Set(listing.keys)
  const heads = await journal.heads(listing.after === '' ? undefined : listing.after, pageCountMax)
  const after = heads.at(-1)?.id
  return {
    tip,
    streams: heads
      .filter(({ id, seq }) => seq > 0 && keys.has(ownership.keyOf(id) ?? ''))
      .map(({ id, isEnded }) => [id, isEnded ? endMark : unknownMark]),
    next: after === undefined ? 'end' : { ...listing, after },
  }
}

/** Has no fixed end, because a record that compaction removes meanwhile is replaced by a later one. */
async function listChanged(
  { journal, ownership }: ListingDeps,
  listing: Listing & { type: 'changed' },
): Promise<StreamPage> {
  const { tip } = journal
  const since = new Map(listing.keys.map((key, index) => [key, listing.since[index]]))
  const marks = new Map<string, string>()
  let { from } = listing
  let [count, bytes, countMax] = [0, 0, readCountFirst]
  while (count < pageCountMax && bytes < pageBytesMax) {
    const end = journal.tip
    const { records, next, hasHoles } = await journal.feed(from, { countMax })
    if (hasHoles === true || (next <= from && from < end)) return { tip, streams: [], next: 'unreadable' }
    for (const record of records) {
      bytes += record.body.byteLength
      const position = since.get(ownership.keyOf(record.id) ?? '')
      if (position !== undefined && record.position >= position && record.kind !== 'snapshot')
        marks.set(record.id, markOf(record))
    }
    if (next >= end) return { tip, streams: [...marks], next: 'end' }
    from = next
    count += records.length
    countMax = Math.max(
      readCountFirst,
      Math.min(pageCountMax / 2, Math.floor((count * pageBytesMax) / (bytes + 1))),
    )
  }
  return { tip, streams: [...marks], next: { ...listing, from } }
}

export function parseListing(input: unknown): Listing | undefined {
  const { type, keys, after, since, from, epochs = [] } = Object(input) as Record<string, unknown>
  if (type === 'tip')
    return Array.isArray(epochs) && epochs.every(isShardEpoch) ? { type, epochs } : undefined
  if (!Array.isArray(keys) || !keys.every((key) => typeof key === 'string')) return undefined
  if (type === 'all') return typeof after === 'string' ? { type, keys, after } : undefined
  if (type !== 'changed' || !Array.isArray(since) || since.length !== keys.length) return undefined
  return typeof from === 'number' && Number.isSafeInteger(from) && since.every(Number.isSafeInteger)
    ? { type, keys, since, from }
    : undefined
}

function isShardEpoch(value: unknown): value is ShardEpoch {
  return Array.isArray(value) && typeof value[0] === 'string' && Number.isSafeInteger(value[1])
}
