// The SQL statements of the journal.
import { isKeyStream } from '../../../../runtime/durable/keys/key-archive.ts'
import { shardOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { limitOf } from '../../../../runtime/contracts/journal.ts'
import { obsoleteRetention } from '../housekeeping.ts'
import { encodeTags, escapeTag, headColumns, headOf, recordColumns, recordOf } from './rows.ts'
import type {
  FeedOptions,
  JournalHead,
  JournalRecord,
  RecordKind,
} from '../../../../runtime/contracts/journal.ts'
import type { Database, QueryOptions } from '../database.ts'
import type {
  BatchRows,
  ClaimRequest,
  JournalBackend,
  RecordCursor,
  ReplayRange,
  StoredBatch,
  UnusedClaim,
} from './journal-backend.ts'
import type { HeadRow, RecordRow } from './rows.ts'

const recoveryPageRecords = 1_000
const pageBytes = 8_388_608

export interface JournalQueryOptions {
  readonly write: QueryOptions
  readonly read: QueryOptions
  /** For an operator's queries, which fail during an outage, whereas actors and projections wait. */
  readonly lookup: QueryOptions
}

const ownOptions: JournalQueryOptions = { write: { lane: 'write' }, read: {}, lookup: { retryMs: 10_000 } }

export class SqlJournalBackend implements JournalBackend {
  readonly #database: Database
  readonly #schema: string
  readonly #options: JournalQueryOptions

  constructor(database: Database, options: JournalQueryOptions = ownOptions) {
    this.#database = database
    this.#schema = database.schema
    this.#options = options
  }

  claim(claims: readonly ClaimRequest[], unused: readonly UnusedClaim[]): Promise<HeadRow[]> {
    const wanted = claims.map(({ id, epoch, member }) => ({ id, epoch, member, shard: shardOf(id) }))
    return this.#database.query<HeadRow>(
      `select ${headColumns} from ${this.#schema}.claim($1, $2)`,
      [JSON.stringify(wanted), JSON.stringify(unused)],
      this.#options.write,
    )
  }

  async append(rows: BatchRows, onRetry: () => void): Promise<StoredBatch> {
    const result = await this.#database.one<Omit<StoredBatch, 'rejected'> & { rejected: number[] }>(
      ...appendStatement(this.#schema, rows),
      { ...this.#options.write, onRetry },
    )
    const written = rows.actors.find((_, index) => !result.rejected.includes(index + 1))
    if (written !== undefined) this.#database.continuity.saw({ head: { ...written.head } })
    return {
      ...result,
      rejected: result.rejected.flatMap((number) => rows.actors[number - 1]?.head.id ?? []),
    }
  }

  replay({ id, fromSeq, toSeq, snapshotSeq }: ReplayRange): Promise<JournalRecord[]> {
    const where = `id = $1 and seq between $2 and $3 and case when seq = $4
      then position = (select max(position) from ${this.#schema}.records where id = $1 and seq = $4 and kind <> 'commit')
      else kind <> 'snapshot' end`
    const page = { where, order: 'seq', countMax: recoveryPageRecords }
    return this.#readPage(page, [id, fromSeq, toSeq, snapshotSeq])
  }

  read(id: string, { seq, position }: RecordCursor, countMax: number): Promise<JournalRecord[]> {
    const where = `id = $1 and seq >= (select greatest(first_seq, $2) from ${this.#schema}.heads where id = $1)
      and (seq > $2 or position > $3)`
    return this.#readPage({ where, order: 'seq, position', countMax }, [id, seq, position])
  }

  async find(id: string, tag: string): Promise<JournalRecord | undefined> {
    // Without `materialized`, the planner may prefer to scan all of the actor's records.
    const tagged = isKeyStream(id) ? `id like '%/keys$%'` : 'id = $1'
    const [row] = await this.#database.query<RecordRow>(
      `with tagged as materialized (select * from ${this.#schema}.records where ${tagged} and tags ? $2)
      select ${recordColumns} from tagged
      where id = $1 and seq >= (select first_seq from ${this.#schema}.heads where id = $1)
      order by position desc limit 1`,
      [id, escapeTag(tag)],
      this.#options.read,
    )
    return row && recordOf(row)
  }

  /** Returns a page of all actors' records with positions from `from` to before `end`. */
  feed(from: number, end: number, { countMax, tags }: FeedOptions): Promise<JournalRecord[]> {
    const where = 'position >= $1 and position < $2 and ($3::text[] is null or tags ?| $3)'
    return this.#readPage({ where, order: 'position', countMax }, [from, end, tags?.map(escapeTag)])
  }

  async changedIds(from: number, end: number, types: readonly string[]): Promise<string[]> {
    const rows = await this.#database.query<{ id: string }>(
      `select distinct id from ${this.#schema}.records
      where position >= $1 and position < $2 and split_part(id, '/', 1) = any ($3) and kind <> 'snapshot'`,
      [from, end, types],
      this.#options.read,
    )
    return rows.map(({ id }) => id)
  }

  async last(id: string): Promise<JournalRecord | undefined> {
    const [row] = await this.#database.query<RecordRow>(
      `select ${recordColumns} from ${this.#schema}.records where id = $1 order by seq desc, position desc limit 1`,
      [id],
      this.#options.lookup,
    )
    return row && recordOf(row)
  }

  async head(id: string): Promise<JournalHead | undefined> {
    const [head] = await this.#readHeads('heads where id = $2', [1, id])
    return head
  }

  heads(after: string, countMax: number): Promise<JournalHead[]> {
    return this.#readHeads('heads where id > $2', [limitOf(countMax), after])
  }

  headsOf(ids: readonly string[]): Promise<JournalHead[]> {
    return this.#readHeads('heads where id = any ($2)', [ids.length, ids])
  }

  /** Like `heads`, for the given roots and their descendants. In the order of ids, "0" follows "/". */
  headsUnder(roots: readonly string[], after: string, countMax: number): Promise<JournalHead[]> {
    const source = `heads where id > $2 and id in (
      select id from unnest($3::text[]) as root join ${this.#schema}.heads on id >= root and id < root || '0'
      where id = root or starts_with(id, root || '/'))`
    return this.#readHeads(source, [limitOf(countMax), after, roots])
  }

  /** Limits the bytes as well as the count, but returns at least one record. */
  async #readPage(
    { where, order, countMax }: { where: string; order: string; countMax: number },
    values: unknown[],
  ): Promise<JournalRecord[]> {
    const rows = await this.#database.query<RecordRow>(
      `select ${recordColumns} from (
        select *, sum(length(body)) over (order by ${order}) - length(body) as bytes_before
        from (select * from ${this.#schema}.records where ${where} order by ${order} limit ${limitOf(countMax)}) page
      ) measured where bytes_before < ${pageBytes} order by ${order}`,
      values,
      this.#options.read,
    )
    return rows.map(recordOf)
  }

  /** @param values the first is the limit */
  async #readHeads(source: string, values: unknown[]): Promise<JournalHead[]> {
    const sql = `select ${headColumns} from ${this.#schema}.${source} and seq > 0 order by id limit $1`
    return (await this.#database.query<HeadRow>(sql, values, this.#options.lookup)).map(headOf)
  }
}

const headFields = ['epoch', 'version', 'firstSeq', 'seq', 'snapshotSeq', 'endSeq', 'atMs', 'wakeMs'] as const

/** A deferred deletion is a row of `obsolete` that is dated so that the housekeeping finds it due at the right time. */
function appendStatement(schema: string, rows: BatchRows): [sql: string, values: unknown[]] {
  const values = appendArguments(rows)
  // The condition runs first. A pooler can switch to a copy of the database without closing a connection.
  const append = `select rejected::integer[], stored, last_position as "lastPosition"
    from ${schema}.append(${values.map((_, index) => `$${index + 1}`).join()})
    where (select ${schema}.advance_sequences()) is not null`
  const deferred = rows.records.filter(({ earlierKeptMs }) => earlierKeptMs !== undefined)
  if (deferred.length === 0) return [append, values]
  const sql = `with appended as materialized (${append}), deferred as (
      insert into ${schema}.obsolete
      select id, seq, now() - ${obsoleteRetention} + ms * interval '1 millisecond'
      from json_to_recordset($${values.length + 1}) as d(id text, seq bigint, ms float8)
      where id not in (select ($1::text[])[n] from appended, unnest(rejected) as n)
    ) select * from appended`
  return [
    sql,
    [...values, JSON.stringify(deferred.map(({ id, seq, earlierKeptMs: ms }) => ({ id, seq, ms })))],
  ]
}

/** The arguments of the SQL function `append`, which numbers actors from 1. */
function appendArguments({ actors, records }: BatchRows): unknown[] {
  const numbers = new Map(actors.map(({ head }, index) => [head.id, index + 1]))
  const prunes = actors
    .filter(({ needsPruning }) => needsPruning)
    .map(({ head, previousFirstSeq }) => ({ actor: numbers.get(head.id), fromSeq: previousFirstSeq }))
  const starts = [1]
  for (const { body } of records) starts.push((starts.at(-1) ?? 1) + body.byteLength)
  return [
    actors.map(({ head }) => head.id),
    ...headFields.map((field) => plainArray(actors.map(({ head }) => head[field]))),
    plainArray(records.map(({ id }) => numbers.get(id) ?? 0)),
    records.map(({ id }) => id),
    plainArray(records.map(({ seq }) => seq)),
    plainArray(records.map(({ kind }) => kind)),
    plainArray(records.map(({ atMs }) => atMs)),
    records.map(({ tags }) => encodeTags(tags)),
    plainArray(starts),
    plainArray(records.map(({ body }) => body.byteLength)),
    Buffer.concat(records.map(({ body }) => body)),
    prunes.length === 0 ? null : JSON.stringify(prunes),
  ]
}

/** An array parameter whose elements need no escaping, which is the driver's main cost. */
function plainArray(values: readonly (number | RecordKind)[]): string {
  return `{${values.join()}}`
}
