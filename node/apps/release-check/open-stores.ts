// Opens stored data for a check without changing it: folders and backups as a temporary copy, PostgreSQL in place.
import { existsSync } from 'node:fs'
import { copyFile, cp, mkdtempDisposable, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Fault } from '../../../runtime/faults/fault.ts'
import { Runtime } from '../../../runtime/runtime.ts'
import { SupervisionTree } from '../../../supervisors/tree.ts'
import { headerFiles, manifestName, readManifest } from '../../stores/backup/manifest.ts'
import { restoreNode } from '../../stores/backup/restore.ts'
import { backUpNode } from '../../stores/backup/write-backup.ts'
import { downloadCut } from '../../commands/built-in/backup/backup-tasks.ts'
import { systemTrustContext } from '../../commands/framework/trust-context.ts'
import { SystemRandom } from '../../platform/system/system-random.ts'
import { Database } from '../../stores/postgres/database.ts'
import { PostgresIndexDatabase } from '../../stores/postgres/index-database.ts'
import { PostgresJournal } from '../../stores/postgres/journal/postgres-journal.ts'
import { newestCopy, openSource } from '../../stores/postgres/store-transfer/source.ts'
import { supportedVersion } from '../../stores/postgres/schema.ts'
import { parseStoreUrl } from '../../store-options.ts'
import { loadTables } from '../../features/queries/index.ts'
import { hostCodec } from '../../journal/host-codec.ts'
import type { Clock } from '../../../runtime/contracts/clock.ts'
import type { CheckedStore } from './check-release.ts'

const indexFiles = ['queries.sqlite', 'queries.sqlite-wal']

export interface OpenOptions {
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly passphraseFile: string | undefined
  /** A database without Troupe's schema is no fault. */
  readonly allowEmpty?: boolean
  readonly cleanup: AsyncDisposableStack
}

/** @param places one store or backup, or the data folders of all nodes @throws {Fault} `data-missing`, and those of the place */
export async function openStores(places: readonly string[], options: OpenOptions): Promise<CheckedStore[]> {
  const { clock, cleanup } = options
  // Refs in the states need a runtime. This one has no journal and runs no actor.
  const { host } = new Runtime({
    name: 'check',
    clock,
    random: new SystemRandom(),
    supervision: new SupervisionTree(),
  })
  const codec = hostCodec(() => host)
  const url = places.find((place) => /^postgres(ql)?:/.test(place))
  if (url !== undefined) {
    const database = new Database(parseStoreUrl(url))
    const journal = cleanup.adopt(new PostgresJournal(database), (opened) => opened.close())
    if ((await supportedVersion(database)) > 0)
      return [{ journal, codec, indexes: new PostgresIndexDatabase(database) }]
    if (options.allowEmpty === true) return []
    throw nothingAt(
      database.address.label,
      'Check the URL and its schema. Before the first release, pass --allow-empty.',
    )
  }
  const scratch = cleanup.use(await mkdtempDisposable(join(tmpdir(), 'troupe-check-'))).path
  const copies = places.map((place, index) => ({ place, copy: join(scratch, String(index)) }))
  // Before any journal, since a journal that is behind the council's record of it is taken for an old copy.
  for (const { place, copy } of copies)
    if (existsSync(join(place, 'council')))
      await cp(join(place, 'council'), join(copy, 'council'), { recursive: true })
  const folders: string[] = []
  for (const { place, copy } of copies) folders.push(...(await copyNodes(place, copy, options)))
  const source = await openSource(folders, cleanup).catch(explainIncomplete)
  const journals = folders.map((folder) => join(folder, 'journal')).filter((folder) => existsSync(folder))
  const { SqliteDatabase } = await loadTables()
  return source.nodes.map((node, index) => {
    const hasIndexes = indexFiles.some((name) => existsSync(join(journals[index] ?? '', name)))
    const indexes = hasIndexes
      ? cleanup.adopt(new SqliteDatabase(node.journal, journals[index]), (opened) => opened.close())
      : undefined
    return {
      journal: node.journal,
      codec,
      indexes,
      isAuthoritative: async (path) => (await newestCopy(source, path)) === node,
    }
  })
}

/** @returns a data folder for each node that the place has */
async function copyNodes(
  place: string,
  copy: string,
  { clock, signal, passphraseFile }: OpenOptions,
): Promise<string[]> {
  const journal = [join(place, 'journal'), place].find((folder) =>
    existsSync(join(folder, headerFiles.journal)),
  )
  if (journal !== undefined) {
    // A backup reads a running node's files as they were at one moment, without its lock.
    const backup = `${copy}-backup`
    await backUpNode({ journal, cluster: undefined }, { backup, clock, signal, skipsAppFolders: true })
    await restoreNode({ backup, journal: join(copy, 'journal'), cluster: undefined, signal })
    await rm(backup, { recursive: true })
    for (const name of indexFiles.filter((one) => existsSync(join(journal, one))))
      await copyFile(join(journal, name), join(copy, 'journal', name))
    return [copy]
  }
  if (existsSync(copy)) return [copy]
  await using cut = await downloadCut(
    { backup: place, passphraseFile, at: undefined, node: undefined, wholeCluster: true },
    systemTrustContext(clock, process),
    signal,
  )
  if (cut === undefined && !existsSync(join(place, manifestName))) throw nothingAt(`"${place}"`)
  const { files } = cut ?? (await readManifest(place))
  const folders: string[] = []
  for (const [node, own] of Map.groupBy(files, (file) => file.node)) {
    const folderFor = (kind: string): string | undefined =>
      own.some((file) => file.kind === kind) ? join(copy, node, kind) : undefined
    const targets = { journal: folderFor('journal'), cluster: folderFor('cluster') }
    await restoreNode(
      { backup: cut?.folder ?? place, node, ...targets, wholeCluster: targets.cluster !== undefined, signal },
      cut,
    )
    if (targets.journal !== undefined) folders.push(join(copy, node))
    if (existsSync(join(copy, node, 'cluster/council'))) folders.push(join(copy, node, 'cluster'))
  }
  return folders
}

function explainIncomplete(error: unknown): never {
  if (!Fault.is(error) || error.code !== 'migration-refused') throw error
  throw new Fault('data-missing', error.message.replace('Cannot migrate', 'Cannot check all data'), {
    hint: 'Give a backup of the whole cluster, or repeat --from for the folders of every node.',
  })
}

function nothingAt(place: string, hint = 'Give --from a data folder, a backup or a postgres:// URL.'): Fault {
  return new Fault('data-missing', `Cannot check the release: ${place} has no data of Troupe`, {
    hint,
  })
}
