// Copies a stopped node or cluster into an empty store, in one transaction.
import { shardOf } from '../../../../runtime/cluster/placement/shard-of.ts'
import { snapshotState } from '../../../../runtime/cluster/state/state-snapshot.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { recordsOf } from '../../../../runtime/durable/state/records-of.ts'
import { openClusterKeys } from '../cluster-keys.ts'
import { escapeTag } from '../journal/rows.ts'
import { openDatabase } from '../schema.ts'
import { initialStoreState } from './cluster-state.ts'
import { actorsOf, openSource } from './source.ts'
import { VerifiedInsert } from './verified-insert.ts'
import { settleAll } from '../../backup/write-backup.ts'
import { Mutex } from '../../../../runtime/base/mutex.ts'
import type { Query } from '../database.ts'
import type { ActorCopy, Source } from './source.ts'

/** Their reads share the lookups in the journal's index. */
const actorsAtOnce = 32

export interface MigrationOptions {
  readonly folders: readonly string[]
  readonly url: string
  readonly secret: string
  readonly signal?: AbortSignal
  /** Counts actors. */
  readonly progress?: ((done: number, all: number) => void) | undefined
}

export interface MigrationReport {
  readonly nodes: readonly string[]
  readonly actors: number
  readonly records: number
  /** Named roots that the new cluster restarts. */
  readonly roots: number
  /** When leaving a store: its named roots. A lone node has their records, but starts only what its code spawns. */
  readonly rootsToSpawn?: readonly string[]
}

/** @throws {Fault} `migration-refused` `migration-failed` `command-cancelled`, and those of `openSource` and `openDatabase` */
export async function migrateToStore(options: MigrationOptions): Promise<MigrationReport> {
  await using cleanup = new AsyncDisposableStack()
  const source = await openSource(options.folders, cleanup)
  const database = cleanup.adopt(await openDatabase(options.url), (open) => open.close())
  let total = 0
  for await (const _ of actorsOf(source)) {
    checkCancelled(options.signal)
    total++
  }
  return await database.transaction(async (query) => {
    await lockEmptyStore(query, database.schema)
    await openClusterKeys({ query, schema: database.schema }, options.secret, source.appKey)
    const turns = new Mutex()
    const inTurn: Query = (...statement) => turns.run(() => query(...statement))
    const tables = {
      heads: new VerifiedInsert(inTurn, 'heads'),
      records: new VerifiedInsert(inTurn, 'records'),
    }
    let done = 0
    const batch: ActorCopy[] = []
    const copyBatch = async (): Promise<void> => {
      done += batch.length
      await settleAll(batch.splice(0).map((actor) => copyActor(source, actor, tables)))
      options.progress?.(done, total)
    }
    for await (const actor of actorsOf(source)) {
      checkCancelled(options.signal)
      // A long history is read in large pages, so it ends a batch.
      if (batch.push(actor) >= actorsAtOnce || actor.head.seq - actor.head.firstSeq > actorsAtOnce)
        await copyBatch()
    }
    await copyBatch()
    await tables.records.flush()
    await tables.heads.flush()
    const state = initialStoreState(source.facts, source.nodes[0]?.idSecret)
    await query('update council set last_index = 1, snapshot_index = 1, snapshot = $1', [
      snapshotState(state),
    ])
    await query(`select setval('positions', max(position)) from records`)
    await query('analyze heads, records')
    checkCancelled(options.signal)
    const nodes = source.nodes.map(({ name }) => name)
    return { nodes, actors: tables.heads.count, records: tables.records.count, roots: state.homeCount }
  })
}

/** A starting node reads the keys first, so it cannot see a partial copy. */
async function lockEmptyStore(query: Query, schema: string): Promise<void> {
  await query(`set local search_path = ${schema}; set local enable_seqscan = off; lock table keys`)
  if ((await query('select from keys union all select from heads limit 1')).length === 0) return
  throw new Fault('migration-refused', `Cannot migrate: the schema ${schema} already holds a cluster`, {
    hint: 'Use an empty database, or add ?schema=NAME to the URL.',
  })
}

async function copyActor(
  { nodes }: Source,
  { node, head }: ActorCopy,
  { heads, records }: Record<'heads' | 'records', VerifiedInsert>,
): Promise<void> {
  const { id } = head
  // Only recovery reports that damage has affected an actor.
  const claim = await node.journal.recover(id, undefined, () => {})
  node.journal.release(id, claim.epoch)
  let endSeq = 0
  let recoverableSeq = head.firstSeq - 1
  for await (const { position, seq, epoch, atMs, kind, tags, body } of recordsOf(
    node.journal,
    id,
    head.firstSeq,
  )) {
    if (kind === 'end') endSeq = seq
    if (kind !== 'commit' || seq === recoverableSeq + 1) recoverableSeq = seq
    const row = {
      // Interleaves the journals. A single one keeps its positions, and so its projection checkpoints stay valid.
      position: (position - 1) * nodes.length + nodes.indexOf(node) + 1,
      id,
      seq,
      epoch,
      kind,
      at_ms: atMs,
      tags: tags.length === 0 ? null : tags.map(escapeTag),
      body: Buffer.from(body),
    }
    await records.add(row, body.byteLength)
  }
  if (recoverableSeq !== head.seq)
    throw new Fault(
      'migration-failed',
      `Cannot migrate: record ${recoverableSeq + 1} of "${id}" is missing`,
      {
        hint: 'Nothing was stored. Run "troupe journal verify". After an accepted loss, let the actor write a snapshot.',
      },
    )
  await heads.add({
    id,
    shard: shardOf(id),
    epoch: head.epoch,
    first_seq: head.firstSeq,
    seq: head.seq,
    snapshot_seq: head.snapshotSeq,
    end_seq: endSeq,
    at_ms: head.atMs,
    wake_ms: head.wakeMs,
  })
}

export function checkCancelled(signal: AbortSignal | undefined): void {
  if (signal?.aborted !== true) return
  throw new Fault('command-cancelled', 'The migration was cancelled', {
    hint: 'Nothing was stored. Run it again.',
  })
}
