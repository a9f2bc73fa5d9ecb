// Serves snapshots of this node's folders to `troupe backup --whole-cluster`.
import { controlRefused } from '../cluster/recovery/control-protocol.ts'
import { folderKinds } from './manifest.ts'
import { openSnapshot } from './file-snapshot.ts'
import type { Alarm, Clock } from '../../runtime/contracts/clock.ts'
import type { ControlRequest } from '../cluster/recovery/control-protocol.ts'
import type { FileSnapshot, NodeFolders, SnapshotFile } from './file-snapshot.ts'

/** Backup snapshots that a node keeps open; a further one closes the oldest. Each backup uses two. */
export const openSnapshotsMax = 8
/** Time without a read after which a backup snapshot is closed, which frees the space of deleted segments. */
export const snapshotIdleMsMax = 600_000

/** The response to `backup-open`; null if the node has no such folder. */
export type OpenedSnapshot = { readonly id: string; readonly files: readonly SnapshotFile[] } | null

export class BackupServer {
  readonly #folders: NodeFolders
  readonly #clock: Clock
  readonly #sessions = new Map<string, { readonly snapshot: FileSnapshot; timeout: Alarm }>()
  #isClosed = false

  constructor(folders: NodeFolders, clock: Clock) {
    this.#folders = folders
    this.#clock = clock
  }

  async handle({ type, kind, id, path, offset }: ControlRequest): Promise<unknown> {
    if (type === 'backup-open') return await this.#open(kind)
    if (type === 'backup-close') return await this.#release(String(id))
    const session = this.#sessions.get(String(id))
    if (type !== 'backup-read' || session === undefined)
      throw controlRefused('the request or its snapshot is unknown')
    session.timeout.cancel()
    session.timeout = this.#releaseWhenIdle(String(id))
    return await session.snapshot.read(String(path), Number(offset))
  }

  async close(): Promise<void> {
    this.#isClosed = true
    for (const id of this.#sessions.keys()) await this.#release(id)
  }

  async #open(requested: unknown): Promise<OpenedSnapshot> {
    const kind = folderKinds.find((known) => known === requested)
    const folder = kind && this.#folders[kind]
    if (kind === undefined || folder === undefined) return null
    const snapshot = await openSnapshot(folder, kind)
    const id = crypto.randomUUID()
    this.#sessions.set(id, { snapshot, timeout: this.#releaseWhenIdle(id) })
    const [oldest = id] = this.#sessions.keys()
    if (this.#isClosed || this.#sessions.size > openSnapshotsMax) await this.#release(oldest)
    return { id, files: snapshot.files }
  }

  #releaseWhenIdle(id: string): Alarm {
    return this.#clock.alarm(this.#clock.now() + snapshotIdleMsMax, () => void this.#release(id))
  }

  async #release(id: string): Promise<void> {
    const session = this.#sessions.get(id)
    this.#sessions.delete(id)
    session?.timeout.cancel()
    // The files were only read, so a failed close loses nothing.
    await session?.snapshot.close().catch(() => undefined)
  }
}
