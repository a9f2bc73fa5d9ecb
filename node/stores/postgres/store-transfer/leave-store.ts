// Copies the store of a stopped cluster into the data folder of a lone node.
import { readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { appendTo } from '../../../../runtime/durable/stream-writes.ts'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { unfinishedJournalName } from '../../backup/data-journal.ts'
import { requireEmpty, writeDurably } from '../../backup/durable-copy.ts'
import { settleAll } from '../../backup/write-backup.ts'
import { openSystemJournal, upgradeLoneJournal } from '../../../journal/system-journal.ts'
import { SystemClock } from '../../../platform/system/system-clock.ts'
import { SystemDurableDisk } from '../../../platform/system/system-durable-disk.ts'
import { checkStopped, leaseRenewals, readClusterKeys } from '../cluster-keys.ts'
import { SqlJournalBackend } from '../journal/sql-journal-backend.ts'
import { openDatabase } from '../schema.ts'
import { readFacts } from '../untrusted/admission.ts'
import { checkCancelled } from './migrate.ts'
import { idSecretKey, newIdSecret } from '../../../../runtime/durable/keys/id-secret.ts'
import { SystemRandom } from '../../../platform/system/system-random.ts'
import type { Journal, JournalHead, JournalRecord } from '../../../../runtime/contracts/journal.ts'
import type { MigrationOptions, MigrationReport } from './migrate.ts'

const pageSize = 1_000
const claimsMaxDefault = 20_000

export interface LeaveOptions extends Omit<MigrationOptions, 'folders'> {
  readonly folder: string
  /** Of the node that will use the folder. */
  readonly name: string
  /** Actors that stay claimed between pages. Another one is claimed again if it has more records. */
  readonly claimsMax?: number
}

interface ActorCopy {
  readonly head: JournalHead
  /** Set by the actor's next record. */
  claim?: { readonly epoch: number; readonly firstSeq: number }
}

/**
 * The journal gets its name last, so an interrupted copy is never taken for the data.
 * @throws {Fault} `folder-occupied` `store-invalid` `store-busy` `migration-failed` `command-cancelled`
 */
export async function migrateFromStore(options: LeaveOptions): Promise<MigrationReport> {
  const { folder, name } = options
  const unfinished = join(folder, unfinishedJournalName)
  const isRepeated = isDeepStrictEqual(await readdir(folder).catch(() => []), [unfinishedJournalName])
  await requireEmpty(isRepeated ? unfinished : folder)
  await using cleanup = new AsyncDisposableStack()
  const database = cleanup.adopt(await openDatabase(options.url), (open) => open.close())
  const keys = await readClusterKeys(database, options.secret)
  if (keys === undefined) {
    throw new Fault(
      'store-invalid',
      `Cannot migrate from ${database.address.label}: the store has no cluster`,
      {
        hint: 'Check the database and the schema in the URL.',
      },
    )
  }
  const renewals = await checkStopped(database, 'migrate')
  await new SystemDurableDisk().makeFolder(unfinished)
  cleanup.defer(() => discardCopy(unfinished))
  const facts = await readFacts(database)
  const journal = await openSystemJournal(unfinished, { name, clock: new SystemClock(), isAlone: true })
  await using copying = new AsyncDisposableStack()
  copying.defer(() => journal.close())
  await upgradeLoneJournal(
    journal,
    name,
    facts.setting(idSecretKey) ?? newIdSecret(new SystemRandom(), Date.now()),
  )
  const counts = await copyAll(new SqlJournalBackend(database), journal, options)
  await copying.disposeAsync()
  const rootsToSpawn = Array.from(facts.homes(), ({ top }) => top)
  if ((await leaseRenewals(database)) !== renewals) throw copyFailed('a node has started meanwhile')
  await writeDurably(join(folder, 'apps/identity/cluster.key'), [Buffer.from(`${keys.appKey}\n`)])
  await rename(unfinished, join(folder, 'journal'))
  await new SystemDurableDisk().syncFolder(folder)
  return { ...counts, nodes: [name], roots: 0, rootsToSpawn }
}

/** The empty folder stays, so that no service starts there without the data. After a success it has been renamed. */
async function discardCopy(unfinished: string): Promise<void> {
  for (const name of await readdir(unfinished).catch(() => []))
    await rm(join(unfinished, name), { recursive: true })
}

/** Keeps the order of the feed, and each actor's record numbers. */
async function copyAll(
  source: SqlJournalBackend,
  target: Journal,
  { signal, progress, claimsMax = claimsMaxDefault }: LeaveOptions,
): Promise<Pick<MigrationReport, 'actors' | 'records'>> {
  let total = 0
  for await (const heads of headPages(source, signal)) total += heads.length
  const actors = new Map<string, ActorCopy>()
  const read = (after = 0): Promise<JournalRecord[]> =>
    source.feed(after + 1, Number.MAX_SAFE_INTEGER, { countMax: pageSize })
  const done = { actors: 0, records: 0 }
  for (let page = await read(); page.length > 0; page = await read(page.at(-1)?.position)) {
    checkCancelled(signal)
    const unknown = new Set(
      page.filter((record) => isCopied(record) && !actors.has(record.id)).map(({ id }) => id),
    )
    for (const head of await source.headsOf([...unknown])) actors.set(head.id, { head })
    const copies = page.flatMap((record) => {
      const actor = actors.get(record.id)
      return actor === undefined || record.seq < actor.head.firstSeq ? [] : [{ record, actor }]
    })
    await copyPage(target, copies)
    done.records += copies.length
    done.actors += copies.filter(
      ({ record, actor }) => record.kind !== 'snapshot' && record.seq === actor.head.seq,
    ).length
    progress?.(done.actors, total)
    for (const [id, { claim }] of actors.entries().take(Math.max(0, actors.size - claimsMax))) {
      if (claim !== undefined) target.release(id, claim.epoch)
      actors.delete(id)
    }
  }
  for await (const heads of headPages(source, signal))
    await settleAll(heads.map((head) => checkHead(target, head)))
  return done
}

async function checkHead(target: Journal, head: JournalHead): Promise<void> {
  const copy = await target.head(head.id)
  if (copy?.seq !== head.seq || copy.snapshotSeq !== head.snapshotSeq || copy.wakeMs !== head.wakeMs)
    throw copyFailed(`records of "${head.id}" are missing`)
}

/** Leaves out the checkpoints of projections, because the positions that they refer to change. */
function isCopied({ id }: { readonly id: string }): boolean {
  return !id.startsWith('$')
}

async function* headPages(
  source: SqlJournalBackend,
  signal: AbortSignal | undefined,
): AsyncGenerator<JournalHead[]> {
  let heads = await source.heads('', pageSize)
  for (; heads.length > 0; heads = await source.heads(heads.at(-1)?.id ?? '', pageSize)) {
    checkCancelled(signal)
    yield heads.filter(isCopied)
  }
}

async function copyPage(
  target: Journal,
  copies: readonly { record: JournalRecord; actor: ActorCopy }[],
): Promise<void> {
  const firstRecords = new Map(copies.toReversed().map(({ actor, record }) => [actor, record]))
  await settleAll(
    Array.from(
      firstRecords,
      async ([actor, first]) => (actor.claim ??= await claimAt(target, actor.head, first)),
    ),
  )
  await settleAll(
    copies.map(({ record, actor: { head, claim } }) =>
      appendTo(target, {
        ...record,
        epoch: claim?.epoch ?? 0,
        keepFrom: claim?.firstSeq,
        wakeMs: head.wakeMs,
      }),
    ),
  )
  await settleAll(copies.map(({ record, actor }) => checkRecord(target, record, actor.head)))
}

async function checkRecord(target: Journal, record: JournalRecord, head: JournalHead): Promise<void> {
  // A journal drops older snapshots by itself.
  if (record.kind === 'snapshot' && record.seq < head.snapshotSeq) return
  const stored = await target.read(record.id, record.seq, record.kind === 'snapshot' ? 3 : 1)
  if (!stored.some((copy) => isDeepStrictEqual(contentOf(copy), contentOf(record))))
    throw copyFailed(`the copy of "${record.id}" differs from its source`)
}

/** Numbering starts above 1 as that of a replica does: after an empty tombstone. */
async function claimAt(
  target: Journal,
  head: JournalHead,
  { id, seq, atMs }: JournalRecord,
): Promise<NonNullable<ActorCopy['claim']>> {
  const begun = await target.head(id)
  if (begun !== undefined)
    return { ...(await target.recover(id, undefined, () => {})), firstSeq: begun.firstSeq }
  if (seq > Math.max(head.firstSeq, head.snapshotSeq))
    throw copyFailed(`the first records of "${id}" are missing`)
  if (seq > 1) {
    await target.follow(id, 1)
    await appendTo(target, {
      id,
      seq: seq - 1,
      epoch: 1,
      owner: 1,
      kind: 'end',
      atMs,
      body: new Uint8Array(),
      tags: [],
    })
    target.release(id, 1)
  }
  const { epoch } = await target.recover(id, undefined, () => {})
  return { epoch, firstSeq: seq }
}

function contentOf({ seq, kind, atMs, tags, body }: JournalRecord): unknown[] {
  return [seq, kind, atMs, [...tags], Buffer.from(body)]
}

function copyFailed(reason: string): Fault {
  return new Fault('migration-failed', `Cannot migrate: ${reason}`, {
    hint: 'The store is unchanged. Keep all nodes stopped, and run the command again.',
  })
}
