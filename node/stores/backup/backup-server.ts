// Serves snapshots of this node's folders to the process that takes a cut.
import { controlRefused } from '../../cluster/recovery/control-protocol.ts'
import { folderKinds } from './manifest.ts'
import { openSnapshot } from './file-snapshot.ts'
import type { PausableLog } from '../../journal/maintenance/maintenance.ts'
import type { Alarm, Clock } from '../../../runtime/contracts/clock.ts'
import type { ControlRequest } from '../../cluster/recovery/control-protocol.ts'
import type { FileSnapshot, LocalSnapshot, NodeFolders, SnapshotFile } from './file-snapshot.ts'

/** Backup snapshots that a node keeps open; a further one closes the oldest. Each backup uses two. */
export const openSnapshotsMax = 8
/** Time without a read after which a backup snapshot is closed, which frees the space of deleted segments. */
export const snapshotIdleMsMax = 600_000
/** How long a node delays writes for a backup's cut. It starts at 100 ms, and doubles after each void cut. */
export const cutPauseMsMax = 800

/** The response to `backup-open` and `backup-resume`; null if the node has no such folder, or the cut is void. */
export type OpenedSnapshot = {
  readonly id: string
  readonly files: readonly SnapshotFile[]
  readonly leftOut?: readonly string[] | undefined
} | null

interface Session {
  readonly snapshot: LocalSnapshot
  /** The log's active segment before the files were opened. */
  readonly active: PausableLog['segments'][number] | undefined
  timeout: Alarm
  paused?: { readonly tip: number; readonly resume: () => void }
}

export class BackupServer {
  readonly #log: PausableLog | undefined
  readonly #folders: NodeFolders
  readonly #clock: Clock
  readonly #sessions = new Map<string, Session>()
  #isClosed = false

  constructor(folders: NodeFolders, clock: Clock, log: PausableLog | undefined) {
    this.#log = log
    this.#folders = folders
    this.#clock = clock
  }

  async handle({ type, kind, id, path, offset, ms }: ControlRequest): Promise<unknown> {
    if (type === 'backup-open') return await this.#open(kind)
    if (type === 'backup-close') return await this.#release(String(id))
    if (type === 'backup-read') return await this.snapshot(String(id)).read(String(path), Number(offset))
    if (type === 'backup-resume') return await this.#resume(String(id))
    if (type !== 'backup-pause' || this.#log === undefined) throw controlRefused('the request is unknown')
    const session = this.#use(String(id))
    const resume = await this.#log.pause(Math.min(Number(ms) || 0, cutPauseMsMax))
    session.paused = { tip: this.#log.tip, resume }
    return null
  }

  snapshot(id: string): FileSnapshot {
    return { files: this.#use(id).snapshot.files, read: (...range) => this.#use(id).snapshot.read(...range) }
  }

  async #resume(id: string): Promise<OpenedSnapshot> {
    const { snapshot, active, paused } = this.#use(id)
    paused?.resume()
    if (paused?.tip !== this.#log?.tip || active !== this.#log?.segments.at(-1)) return null
    if (active !== undefined) await snapshot.advance(`log/${active.file}`, active.bytes)
    return (await snapshot.isConsistent()) ? { id, files: snapshot.files, leftOut: snapshot.leftOut } : null
  }

  #use(id: string): Session {
    const session = this.#sessions.get(id)
    if (session === undefined) throw controlRefused('the snapshot is unknown')
    session.timeout.cancel()
    session.timeout = this.#releaseWhenIdle(id)
    return session
  }

  async close(): Promise<void> {
    this.#isClosed = true
    for (const id of this.#sessions.keys()) await this.#release(id)
  }

  async #open(requested: unknown): Promise<OpenedSnapshot> {
    const kind = folderKinds.find((known) => known === requested)
    const folder = kind && this.#folders[kind]
    if (kind === undefined || folder === undefined) return null
    const active = this.#log?.segments.at(-1)
    const snapshot = await openSnapshot(folder, kind)
    const id = crypto.randomUUID()
    this.#sessions.set(id, { snapshot, active, timeout: this.#releaseWhenIdle(id) })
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
    session?.paused?.resume()
    // The files were only read, so a failed close loses nothing.
    await session?.snapshot.close().catch(() => undefined)
  }
}
