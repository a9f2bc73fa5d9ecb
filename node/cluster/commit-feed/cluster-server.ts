// Serves a node's journal to cluster-wide event readers.
import { Fault } from '../../../runtime/faults/fault.ts'
import { actorSeq, changesFrom, hasCommit, readCommitted } from './committed-records.ts'
import { RecentCommits } from './recent-commits.ts'
import { definePeerCall } from '../peer-calls/peer-call.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { Journal, JournalRecord } from '../../../runtime/contracts/journal.ts'
import type { ActorSeq, EventCluster } from './committed-records.ts'
import type { PeerCall } from '../peer-calls/peer-call.ts'

/** Actors per request of a cluster-wide event reader. */
export const eventActorsMax = 256
/** What deleted records may add to a response. */
const deletedBytesMost = 262_144

/** A scan first lists the actors after `after`, and then follows the journal from `position`. */
export interface ScanCursor {
  readonly position: number
  readonly after?: string | undefined
}

export interface Changes {
  /** Actors with their last local record, which may be a replica or unacknowledged. */
  readonly actors: readonly ActorSeq[]
  readonly cursor: ScanCursor
  readonly tip: number
}

/** Records for a prefix of the requested actors. An empty list means that the actor has no more. */
export type ActorRecords = readonly (readonly JournalRecord[])[]

export type EventsRequest = (
  | { readonly cursor: ScanCursor | null }
  | { readonly read: readonly ActorSeq[] }
) & {
  /** The reader will poll again, so the node keeps its recent commits. */
  readonly isLive?: boolean | undefined
}

/** Answers `{ cursor }` with `Changes`, and `{ read }` with `ActorRecords`. */
export const eventsCall: PeerCall<EventsRequest, Changes | ActorRecords> = definePeerCall('events', {
  callers: 'trusted',
  parse: parseEventsRequest,
})

function parseEventsRequest(input: unknown): EventsRequest | undefined {
  const { cursor, read, isLive } = Object(input) as Record<string, unknown>
  if (cursor === null || isCursor(cursor)) return { cursor, isLive: isLive === true }
  if (!Array.isArray(read) || read.length > eventActorsMax || !read.every(isActorSeq)) return undefined
  return { read, isLive: isLive === true }
}

export function serveEvents(
  journal: Journal | undefined,
  cluster: EventCluster | undefined,
  request: EventsRequest,
  clock?: Clock,
): Promise<Changes | ActorRecords> {
  const recent = request.isLive === true && journal && clock ? RecentCommits.of(journal, clock) : undefined
  if ('cursor' in request) return listChanges(journal, request.cursor)
  const { read } = request
  return journal === undefined
    ? Promise.resolve(read.map(() => []))
    : readAfter(journal, cluster, read, recent)
}

async function listChanges(journal: Journal | undefined, from: ScanCursor | null): Promise<Changes> {
  if (journal === undefined) return { actors: [], cursor: { position: 1 }, tip: 1 }
  const { tip } = journal
  const { position, after } = from ?? { position: Math.max(1, tip), after: '' }
  if (after !== undefined) {
    const heads = await journal.heads(after === '' ? undefined : after, eventActorsMax)
    return { actors: heads.map(actorSeq), cursor: { position, after: heads.at(-1)?.id }, tip }
  }
  if (position >= tip) return { actors: [], cursor: { position }, tip }
  const { actors, next } = await changesFrom(journal, position, eventActorsMax)
  return { actors, cursor: { position: next }, tip }
}

async function readAfter(
  journal: Journal,
  cluster: EventCluster | undefined,
  actors: readonly ActorSeq[],
  recent: RecentCommits | undefined,
): Promise<ActorRecords> {
  const pages = await readCommitted(
    journal,
    cluster,
    actors.map(([path, seq]) => ({ path, from: seq + 1 })),
  )
  if (pages === undefined) throw eventsUnavailable(`the owner of "${actors[0]?.[0]}" is changing`)
  const lists: JournalRecord[][] = []
  let bytes = 0
  for (const [index, { records }] of pages.entries()) {
    const deleted = (records[0] && recent?.before(records[0], actors[index]?.[1] ?? 0)) ?? []
    const last = deleted.findIndex(({ body }) => (bytes += body.byteLength) > deletedBytesMost)
    if (last >= 0) return [...lists, deleted.slice(0, last + 1)]
    lists.push([...deleted, ...records].filter(hasCommit))
  }
  return lists
}

export function eventsUnavailable(reason: string): Fault {
  return new Fault('events-unavailable', `Cannot read the events of the cluster: ${reason}`, {
    hint: 'Check "nodes" and "homes", and read again when the owners are up.',
  })
}

function isCursor(value: unknown): value is ScanCursor {
  const { position, after = '' } = Object(value) as Record<string, unknown>
  return Number.isSafeInteger(position) && Number(position) >= 1 && typeof after === 'string'
}

function isActorSeq(value: unknown): value is ActorSeq {
  return (
    Array.isArray(value) && typeof value[0] === 'string' && Number.isSafeInteger(value[1]) && value[1] >= 0
  )
}
