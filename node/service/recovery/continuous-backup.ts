// `troupe serve --backup`: each trusted node uploads its own files, and the oldest of them coordinates.
import { isTrusted } from '../../../runtime/cluster/state/member.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { Mutex } from '../../../runtime/base/mutex.ts'
import { BackupServer } from '../../stores/backup/backup-server.ts'
import { ArchiveAccess } from '../../stores/backup/continuous/archive-access.ts'
import { backupFailed } from '../../stores/backup/continuous/archive.ts'
import { BackupLink } from '../../stores/backup/continuous/backup-link.ts'
import { Lineage } from '../../stores/backup/continuous/lineage.ts'
import { objectStore } from '../../stores/backup/continuous/object-store.ts'
import { flushErasures, readPassphrase } from '../../stores/backup/continuous/offline-erasure.ts'
import { Shipper } from '../../stores/backup/continuous/shipper.ts'
import { timeOfCut } from '../../stores/backup/continuous/timeline.ts'
import { Writer } from '../../stores/backup/continuous/writer.ts'
import { loadS3 } from '../../platform/s3/load.ts'
import { BackupCoordinator } from './backup-coordinator.ts'
import { BackupHealth } from './backup-health.ts'
import type { Takeover } from '../../stores/backup/continuous/writer.ts'
import type { AppContext } from '../../apps/app-context.ts'
import type { Archive } from '../../stores/backup/continuous/archive.ts'
import type { ControlRequest } from '../../cluster/recovery/control-protocol.ts'
import type { Node } from '../../node.ts'
import type { ServiceOptions } from '../service-options.ts'
import type { ShipRequest } from './backup-coordinator.ts'
import type { BackupStatus } from './backup-health.ts'

const cutEveryMs = 10_000
/** How often a node looks whether the lease or the check is due. That alone sends no request to the location. */
const upkeepEveryMs = 2_000
const checkRetryMs = 60_000
const lastCutMs = 5_000
const probeMs = 10_000
const keepMsDefault = 14 * 86_400_000

interface Parts {
  readonly link: BackupLink
  readonly access: ArchiveAccess
  readonly writer: Writer
}

/** Needs no answer from the bucket. @throws {Fault} `argument-invalid` `passphrase-invalid` `library-missing` */
export async function startBackup(
  node: Node,
  app: AppContext,
  {
    to,
    keepMs = keepMsDefault,
    passphraseFile = node.clusterFiles?.passphraseFile,
    previousPassphraseFile,
  }: NonNullable<ServiceOptions['backup']>,
): Promise<ContinuousBackup> {
  const folder = node.journalUpkeep?.folder
  if (folder === undefined || !app.cluster.isTrusted || passphraseFile === undefined || !(keepMs > 0)) {
    throw new Fault(
      'argument-invalid',
      'Cannot back up continuously: it needs a trusted node with a journal on disk, a passphrase, and a positive retention',
      {
        hint: "Add --backup-passphrase-file FILE. On PostgreSQL, use the database's own archiving.",
      },
    )
  }
  if (to.startsWith('s3://')) await loadS3()
  const link = new BackupLink(folder)
  const access = new ArchiveAccess({
    link,
    store: objectStore(to, app.signal),
    location: { to, passphraseFile },
    passphrase: await readPassphrase(passphraseFile),
    previousPassphrase: previousPassphraseFile && (await readPassphrase(previousPassphraseFile)),
  })
  const holder = await link.newHolder(node.name)
  const lineage = new Lineage(link, node.cluster)
  await lineage.noteFolder(holder)
  const writer = new Writer({ access, holder, keepMs, clock: app.clock, lineage })
  const backup = new ContinuousBackup(node, app, { link, access, writer })
  node.apps.beforeErasure = (path) => backup.checkErasable(path)
  backup.start()
  return backup
}

export class ContinuousBackup {
  readonly #app: AppContext
  readonly #parts: Parts
  readonly #health: BackupHealth
  readonly #coordinator: BackupCoordinator
  /** Erasures that begin together share one probe. Separate ones would queue at the writer, and time out. */
  #probe: Promise<unknown> | undefined = undefined
  readonly #flushing = new Mutex()

  constructor(node: Node, app: AppContext, parts: Parts) {
    const { peers } = app
    const { writer } = parts
    this.#app = app
    this.#parts = parts
    this.#health = new BackupHealth(app)
    this.#coordinator = new BackupCoordinator(node, app, { ...parts, health: this.#health })
    this.#serveFiles(node)
    peers.provide('backup-cut', () => this.#coordinator.cut([]))
    peers.provide('backup-probe', async () => void (await writer.renew()))
    peers.provide('backup-erasure', (path: string) => this.#coordinator.recordErasure(path))
    peers.provide('backup-status', () => this.status)
    peers.provide('backup-take', async () => {
      const takeover = await writer.takeOver()
      await this.cut()
      return takeover
    })
  }

  get coordinator(): string {
    return this.#app.cluster.members().find(isTrusted)?.name ?? ''
  }

  get status(): BackupStatus {
    return this.#health.status
  }

  get #isCoordinator(): boolean {
    return this.coordinator === this.#app.nodeName
  }

  /** The lease has its own timer, so that it is also renewed during a long upload. `#observe` reports the failures. */
  start(): void {
    const app = this.#app
    app.every(cutEveryMs, 'back up', () => this.cut().catch(ignore))
    app.every(upkeepEveryMs, "renew the backup's lease", () => this.keepLease().catch(ignore))
    app.every(upkeepEveryMs, 'check the backup', () =>
      this.checkIfDue().catch(() => app.clock.sleep(checkRetryMs, app.signal)),
    )
    if (!this.#isCoordinator) return
    this.#parts.writer.hold().then((head) => this.#health.sawCut(timeOfCut(head, head.atMs)), ignore)
  }

  archive(): Promise<Archive> {
    return this.#parts.access.open()
  }

  async keepLease(): Promise<void> {
    const { writer } = this.#parts
    if (this.#isCoordinator) return await this.#observe('writer', () => writer.hold())
    await writer.standBy()
    this.#health.follow(await this.#app.peers.call(this.coordinator, 'backup-status'))
  }

  /** On the coordinator, takes a cut if anything has changed. */
  async cut({ isForced = false }: { readonly isForced?: boolean } = {}): Promise<void> {
    if (this.#isCoordinator) await this.keepLease()
    await this.#observe('cut', async () => {
      const record = (path: string): Promise<unknown> => this.#onCoordinator('backup-erasure', path)
      await this.#flushing.run(() => flushErasures(this.#parts.link, record))
      if (this.#isCoordinator) await this.#coordinator.cut(isForced ? [] : undefined)
    })
  }

  /** Has the coordinator take a cut, even if nothing has changed. */
  async cutNow(): Promise<void> {
    await this.#onCoordinator('backup-cut')
  }

  async checkIfDue(): Promise<void> {
    if (this.#isCoordinator && this.#coordinator.isCheckDue) await this.check()
  }

  /** For the coordinator. */
  check(): Promise<void> {
    return this.#observe('check', () => this.#coordinator.check())
  }

  /** Makes this service the writer, and takes a cut. */
  takeOver(): Promise<Takeover> {
    return this.#onCoordinator('backup-take')
  }

  /** @throws {Fault} `backup-failed` */
  async checkErasable(path: string): Promise<void> {
    try {
      this.#probe ??= this.#app.clock
        .withTimeout(probeMs, () => this.#onCoordinator('backup-probe'))
        .finally(() => (this.#probe = undefined))
      await this.#probe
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

  /** Ships the last writes of a service that stops. An outage of the bucket does not prevent the stop. */
  async finish(): Promise<void> {
    const { clock, log } = this.#app
    await clock
      .withTimeout(lastCutMs, async () => {
        // An idle service takes this cut too, because its time gives the age at the next start.
        await this.cut({ isForced: true })
        await this.#parts.writer.release()
      })
      .catch((error: unknown) => log.warn(`Cannot back up the last writes: ${(error as Error).message}`))
  }

  #onCoordinator<T>(method: string, input?: string): Promise<T> {
    return this.#app.peers.run(this.coordinator, method, input, this.#app.signal)
  }

  /** Keeps an activity's failure as a problem of the backup, until the activity succeeds. */
  async #observe(activity: string, work: () => Promise<unknown>): Promise<void> {
    try {
      await work()
      this.#health.set(activity, undefined)
    } catch (error) {
      const { phase } = this.#parts.writer
      const { message, hint } = Fault.wrap(error, 'backup-failed', 'Cannot back up')
      if (phase === 'refused') this.#health.set('writer', { kind: 'refused', message, hint })
      else if (phase !== 'released' && !this.#app.signal.aborted)
        this.#health.set(activity, { kind: 'failing', message, hint })
      throw error
    }
  }

  #serveFiles({ name, journalUpkeep, clusterFiles, runtime }: Node): void {
    const { folder, log, scrubbing } = journalUpkeep ?? {}
    const { peers, signal } = this.#app
    const server = new BackupServer(
      { journal: folder, cluster: clusterFiles?.folder },
      runtime.host.clock,
      log,
    )
    signal.addEventListener('abort', () => void server.close())
    // Damage that cannot be repaired is shipped, so that it does not end the backup of all other actors.
    const shipper = new Shipper(async (file) => {
      await scrubbing?.check()
      await scrubbing?.repair()
      if (scrubbing?.damaged().includes(file) !== true)
        throw backupFailed(`${file} was damaged`, 'The next cut has the repaired file.')
    })
    const shipping = new Mutex()
    peers.provide('backup-log-damage', () => scrubbing?.damaged() ?? [])
    // The shipper cannot see that a file is missing, so the first cut waits for the repair of what the start found.
    // If that repair fails, the cut reports the damage.
    const firstRepair =
      scrubbing?.damaged().length === 0 ? undefined : scrubbing?.repair().catch(() => undefined)
    peers.provide('backup', async (request: ControlRequest) => {
      await firstRepair
      return await server.handle(request)
    })
    peers.provide('backup-ship', (request: ShipRequest) => {
      const sources = request.parts.map(({ id, kind }) => ({
        node: name,
        kind,
        snapshot: server.snapshot(id),
      }))
      return shipping.run(async () =>
        shipper.ship(await this.#parts.access.current(request.header), sources, request),
      )
    })
  }
}

function ignore(): void {}
