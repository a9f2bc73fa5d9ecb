// Writes the records of many entities without a node, which costs a fraction of asking each of them.
import { join } from 'node:path'
import { BodyCodec } from '../../node/journal/commit-codec.ts'
import { openSystemJournal } from '../../node/journal/system-journal.ts'
import { SystemClock } from '../../node/platform/system/system-clock.ts'
import { openDatabase } from '../../node/stores/postgres/schema.ts'
import { shardOf } from '../../runtime/cluster/placement/shard-of.ts'
import { appendTo } from '../../runtime/durable/stream-writes.ts'

const writtenAtOnce = 2_000

export interface StoredEntities {
  readonly count: number
  /** The state has version 1. */
  entityAt(index: number): { readonly path: string; readonly state: unknown }
}

/** Call before the first start of the lone node with this name and `--data` folder. */
export async function storeInFolder(folder: string, name: string, entities: StoredEntities): Promise<void> {
  const journal = await openSystemJournal(join(folder, 'journal'), { name, clock: new SystemClock() })
  try {
    for (const page of pagesOf(entities))
      await Promise.all(
        page.map(async ({ id, body }) => {
          const { epoch } = await journal.recover(id, undefined, () => {})
          await appendTo(journal, { id, epoch, seq: 1, kind: 'whole', atMs: Date.now(), body, tags: [] })
          journal.release(id, epoch)
        }),
      )
  } finally {
    await journal.close()
  }
}

/** Call before the first start of a node. */
export async function storeInPostgres(url: string, entities: StoredEntities): Promise<void> {
  const database = await openDatabase(url)
  const { schema } = database
  try {
    for (const page of pagesOf(entities))
      await database.query(
        `with given as (select * from unnest($1::text[], $2::integer[], $3::bytea[]) as given(id, shard, body)),
        heads as (insert into ${schema}.heads (id, shard, epoch, seq, snapshot_seq, at_ms) select id, shard, 0, 1, 1, $4 from given)
        insert into ${schema}.records (seq, epoch, at_ms, id, kind, body) select 1, 0, $4, id, 'whole', body from given`,
        [
          page.map(({ id }) => id),
          page.map(({ id }) => shardOf(id)),
          page.map(({ body }) => body),
          Date.now(),
        ],
      )
    await database.query(`analyze ${schema}.heads, ${schema}.records`)
  } finally {
    await database.close()
  }
}

function* pagesOf(entities: StoredEntities): Generator<{ id: string; body: Uint8Array }[]> {
  const codec = new BodyCodec(() => {
    throw new Error('This codec only encodes')
  })
  for (let from = 0; from < entities.count; from += writtenAtOnce)
    yield Array.from({ length: Math.min(writtenAtOnce, entities.count - from) }, (_, index) => {
      const { path, state } = entities.entityAt(from + index)
      return { id: path, body: Buffer.from(codec.encode({ state: { version: 1, data: state } }, path)) }
    })
}
