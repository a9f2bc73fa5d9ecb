// The journal requests of untrusted nodes, and their validation.
import { recordBytesMax, recordTagsMax } from '../../../../runtime/contracts/journal.ts'
import { isCount } from '../../../../runtime/base/predicates.ts'
import { batchClaims, batchOperations } from '../journal/writer.ts'
import { definePeerCall } from '../../../cluster/peer-calls/peer-call.ts'
import type {
  BatchActor,
  BatchRecord,
  BatchRows,
  RecordCursor,
  ReplayRange,
  UnusedClaim,
} from '../journal/journal-backend.ts'
import type { PeerCall } from '../../../cluster/peer-calls/peer-call.ts'

/** The reply is that of the `JournalBackend` method that the request's type names. */
export const journalCall: PeerCall<JournalRequest, unknown> = definePeerCall('store-journal', {
  callers: 'any',
  parse: parseJournalRequest,
})

export type JournalRequest =
  | { readonly type: 'claim'; readonly ids: readonly string[]; readonly unused: readonly UnusedClaim[] }
  | ({ readonly type: 'append' } & BatchRows)
  | ({ readonly type: 'replay' } & ReplayRange)
  | ({ readonly type: 'read'; readonly id: string; readonly countMax: number } & RecordCursor)
  | { readonly type: 'find'; readonly id: string; readonly tag: string }
  | { readonly type: 'head'; readonly id: string }
  | { readonly type: 'heads'; readonly after: string; readonly countMax: number }

type Check = (value: unknown) => boolean

/** PostgreSQL rejects NUL, and would store a lone surrogate as another character. */
const isId: Check = (value) => typeof value === 'string' && !value.includes('\0') && value.isWellFormed()

function listOf(check: Check, lengthMax: number): Check {
  return (value) => Array.isArray(value) && value.length <= lengthMax && Array.from(value).every(check)
}

function shape(fields: Readonly<Record<string, Check>>): Check {
  const checks = Object.entries(fields)
  return (value) => checks.every(([key, check]) => check((Object(value) as Record<string, unknown>)[key]))
}

const isActor = shape({
  head: shape({
    id: isId,
    epoch: isCount,
    version: isCount,
    firstSeq: isCount,
    seq: isCount,
    snapshotSeq: isCount,
    endSeq: isCount,
    atMs: Number.isFinite,
    wakeMs: (value) => Number.isFinite(value) || value === Infinity,
  }),
  previousFirstSeq: isCount,
  needsPruning: (value) => typeof value === 'boolean',
} satisfies Record<keyof BatchActor, Check>)

const kinds: ReadonlySet<unknown> = new Set<BatchRecord['kind']>(['commit', 'whole', 'snapshot', 'end'])

const isRecord = shape({
  id: isId,
  seq: isCount,
  kind: (value) => kinds.has(value),
  atMs: Number.isFinite,
  tags: listOf((tag) => typeof tag === 'string', recordTagsMax),
  body: (value) => value instanceof Uint8Array && value.byteLength <= recordBytesMax,
  // An untrusted node runs no entities.
  earlierKeptMs: (value) => value === undefined,
} satisfies Record<keyof BatchRecord, Check>)

const isRows = shape({ actors: listOf(isActor, batchOperations), records: listOf(isRecord, batchOperations) })

function isBatch(value: unknown): boolean {
  if (!isRows(value)) return false
  const { actors, records } = value as BatchRows
  const ids = new Set(actors.map(({ head }) => head.id))
  return ids.size === actors.length && records.every(({ id }) => ids.has(id))
}

const checks: ReadonlyMap<unknown, Check> = new Map(
  Object.entries({
    claim: shape({
      ids: listOf(isId, batchClaims),
      unused: listOf(shape({ id: isId, epoch: isCount }), batchOperations),
    }),
    append: isBatch,
    replay: shape({ id: isId, fromSeq: isCount, toSeq: isCount, snapshotSeq: isCount }),
    read: shape({ id: isId, seq: isCount, position: isCount, countMax: isCount }),
    find: shape({ id: isId, tag: (tag) => typeof tag === 'string' }),
    head: shape({ id: isId }),
    heads: shape({ after: isId, countMax: isCount }),
  } satisfies Record<JournalRequest['type'], Check>),
)

/** @returns undefined unless every field is valid for the statement that it is passed to */
export function parseJournalRequest(input: unknown): JournalRequest | undefined {
  const { type } = Object(input) as { type?: unknown }
  return checks.get(type)?.(input) === true ? (input as JournalRequest) : undefined
}
