// `troupe serve --backup`: the oldest trusted node takes a cut every ten seconds, and each node uploads its part.
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { Fault } from '../../../runtime/fault.ts'
import { Mutex } from '../../../runtime/scheduling/mutex.ts'
import { BackupServer } from '../../backup/backup-server.ts'
import { Archive } from '../../backup/continuous/archive.ts'
import { objectStore } from '../../backup/continuous/object-store.ts'
import { Shipper } from '../../backup/continuous/shipper.ts'
import { withCut } from '../../backup/cut.ts'
import { watchPlacement } from '../../backup/placement.ts'
import { settleAll } from '../../backup/write-backup.ts'
import { loadSigner } from '../../platform/s3-client.ts'
import { SystemDisk } from '../../platform/system-disk.ts'
import { SystemPathGuard } from '../../trust/path-guard.ts'
import { passphraseFrom } from '../../trust/passphrase.ts'
import type { AppContext } from '../../apps/app-context.ts'
import type { ShippedFile } from '../../backup/continuous/archive.ts'
import type { ObjectStore } from '../../backup/continuous/object-store.ts'
import type { Shipment } from '../../backup/continuous/shipper.ts'
import type { CutDeps, CutPart } from '../../backup/cut.ts'
import type { ControlRequest } from '../../cluster/recovery/control-protocol.ts'
import type { Node } from '../../node.ts'
import type { ServiceOptions } from '../service-options.ts'

const cutEveryMs = 10_000
const lastCutMs = 5_000
const probeMs = 10_000
const pruneEveryMs = 3_600_000
const keepMsDefault = 14 * 86_400_000

type ShipRequest = Shipment & { readonly parts: readonly Pick<CutPart, 'id' | 'kind'>[] }

/** Needs no answer from the bucket. @throws {Fault} `argument-invalid` `passphrase-invalid` `library-missing` */
export async function startBackup(
  node: Node,
  app: AppContext,
  {
    to,
    keepMs = keepMsDefault,
    passphraseFile = node.clusterFiles?.passphraseFile,
  }: NonNullable<ServiceOptions['backup']>,
): Promise<ContinuousBackup> {
  if (
    node.journalUpkeep === undefined ||
    !app.cluster.isTrusted ||
    passphraseFile === undefined ||
    !(keepMs > 0)
  ) {
    throw new Fault(
      'argument-invalid',
      'Cannot back up continuously: it needs a trusted node with a journal on disk, a passphrase, and a positive retention',
      {
        hint: "Add --backup-passphrase-file FILE. On PostgreSQL, use the database's own archiving.",
      },
    )
  }
  if (to.startsWith('s3://')) await loadSigner()
  const passphrase = await passphraseFrom({ passphraseFile }, new SystemDisk(), new SystemPathGuard())
  const backup = new ContinuousBackup(node, app, objectStore(to, app.signal), { passphrase, keepMs })
  node.apps.beforeErasure = (path) => backup.checkErasable(path)
  app.every(cutEveryMs, 'back up', () => backup.cut())
  app.every(pruneEveryMs, 'delete expired backups', async () => {
    if (backup.coordinator === node.name) await (await backup.archive()).prune()
  })
  return backup
}

export class ContinuousBackup {
  readonly #keepMs: number
  readonly #app: AppContext
  readonly #store: ObjectStore
  readonly #passphrase: string
  readonly #cutDeps: CutDeps
  readonly #cutting = new Mutex()
  #archive: Promise<Archive> | undefined
  /** The newest cut that this node knows of, or else its own start. */
  #latestMs: number

  constructor(
    node: Node,
    app: AppContext,
    store: ObjectStore,
    { passphrase, keepMs }: { passphrase: string; keepMs: number },
  ) {
    this.#keepMs = keepMs
    const { name, cluster, journalUpkeep: { folder, log, scrubbing } = {} } = node
    const { clock } = node.runtime.host
    const { peers, signal } = app
    this.#app = app
    this.#store = store
    this.#passphrase = passphrase
    this.#latestMs = clock.wall()
    const alone = { version: 0, trusted: [{ name, peer: '', addresses: [] }], others: [] }
    this.#cutDeps = {
      clock,
      signal,
      placement: cluster === undefined ? () => Promise.resolve(alone) : watchPlacement(cluster),
      request: (member, request) => peers.call(member.name, 'backup', request),
    }
    const server = new BackupServer({ journal: folder, cluster: node.clusterFiles?.folder }, clock, log)
    signal.addEventListener('abort', () => void server.close())
    // Damage that cannot be repaired is shipped, so that it does not end the backup of all other actors.
    const shipper = new Shipper(async (file) => {
      await scrubbing?.check()
      await scrubbing?.repair()
      if (scrubbing?.damaged().includes(file) !== true)
        throw backupFailed(`${file} was damaged`, 'The next cut has the repaired file.')
    })
    const [shipping, erasing] = [new Mutex(), new Mutex()]
    peers.provide('backup', (request: ControlRequest) => server.handle(request))
    peers.provide('backup-ship', (request: ShipRequest) => {
      this.#latestMs = request.previousMs || this.#latestMs
      const sources = request.parts.map(({ id, kind }) => ({
        node: name,
        kind,
        snapshot: server.snapshot(id),
      }))
      return shipping.run(async () => shipper.ship(await this.archive(), sources, request))
    })
    peers.provide('backup-cut', () => this.cut())
    peers.provide('backup-probe', () => erasing.run(async () => (await this.archive()).probe()))
    peers.provide('backup-erasure', (path: string) =>
      erasing.run(async () => {
        const archive = await this.archive()
        await archive.put(`erasures/${(await archive.erasureCount()) + 1}`, path)
      }),
    )
  }

  get coordinator(): string {
    return this.#app.cluster.members().find(isTrusted)?.name ?? ''
  }

  get ageMs(): number {
    return Math.max(0, this.#app.clock.wall() - this.#latestMs)
  }

  archive(): Promise<Archive> {
    this.#archive ??= this.#open().catch((error: unknown) => {
      this.#archive = undefined
      throw error
    })
    return this.#archive
  }

  /** A node that starts on an empty disk must not make its empty state the newest backup. */
  async #open(): Promise<Archive> {
    const archive = await Archive.open(this.#store, this.#passphrase, this.coordinator === this.#app.nodeName)
    const { atMs } = await archive.latest()
    const { identityKey } = atMs === 0 ? {} : await archive.cut(atMs)
    this.#latestMs = atMs || this.#latestMs
    if (identityKey === undefined || identityKey === (await this.#identityKey())) return archive
    throw backupFailed(
      'the location holds the backup of a service with another identity key',
      'Restore that backup, or choose another location.',
    )
  }

  /** @throws {Fault} `backup-failed` */
  async checkErasable(path: string): Promise<void> {
    try {
      await this.#app.clock.withTimeout(probeMs, () => this.#onCoordinator('backup-probe'))
    } catch (cause) {
      throw new Fault(
        'backup-failed',
        `Cannot erase "${path}" while the backup is unavailable: ${(cause as Error).message}`,
        {
          hint: 'Nothing was changed, because a restore would bring the data back. Repeat the command when the backup works.',
          cause,
        },
      )
    }
  }

  /** Every restore to an earlier time repeats the erasure. @throws {Fault} `erase-incomplete` */
  async recordErasure(path: string): Promise<void> {
    try {
      await this.#onCoordinator('backup-erasure', path)
    } catch (cause) {
      throw new Fault(
        'erase-incomplete',
        `Cannot record the erasure of "${path}" in the backup: ${(cause as Error).message}`,
        {
          hint: 'The actor is erased, but a restore would bring it back. Erase it again when the backup works.',
          cause,
        },
      )
    }
  }

  /** Has the coordinator take a cut. @returns its time */
  async cutNow(): Promise<number> {
    await this.#onCoordinator('backup-cut')
    return (await (await this.archive()).latest()).atMs
  }

  async #onCoordinator(method: string, input?: string): Promise<void> {
    await this.#app.peers.run(this.coordinator, method, input, this.#app.signal)
  }

  async cut(): Promise<void> {
    if (this.coordinator === this.#app.nodeName) await this.#cutting.run(() => this.#cut())
  }

  /** Ships the last writes of a service that stops. An outage of the bucket does not prevent the stop. */
  async finish(): Promise<void> {
    const { clock, log } = this.#app
    await clock
      .withTimeout(lastCutMs, () => this.cut())
      .catch((error: unknown) => log.warn(`Cannot back up the last writes: ${(error as Error).message}`))
  }

  async #cut(): Promise<void> {
    const { clock, peers, signal } = this.#app
    const archive = await this.archive()
    const { atMs: previousMs, expiredMs } = await archive.latest()
    const erasures = await archive.erasureCount()
    await withCut(this.#cutDeps, async (all) => {
      const atMs = Math.max(Math.floor(clock.wall()), previousMs + 1)
      const uploads = Array.from(
        Map.groupBy(all, ({ member }) => member.name),
        ([name, own]) => {
          const request: ShipRequest = { atMs, previousMs, parts: own.map(({ id, kind }) => ({ id, kind })) }
          return peers.run<ShippedFile[]>(name, 'backup-ship', request, signal)
        },
      )
      const files = (await settleAll(uploads)).flat()
      await archive.commit(
        { atMs, previousMs, erasures, files, identityKey: await this.#identityKey() },
        Math.max(expiredMs, atMs - this.#keepMs),
      )
      this.#latestMs = atMs
    })
  }

  /** Undefined if the key comes from the configuration. */
  async #identityKey(): Promise<string | undefined> {
    const file = join(this.#app.dataDir, '../identity/cluster.key')
    return existsSync(file) ? `${(await readFile(file, 'utf8')).trim()}\n` : undefined
  }
}

function backupFailed(reason: string, hint: string): Fault {
  return new Fault('backup-failed', `Cannot continue the backup: ${reason}`, { hint })
}
