// A file of the outbox with the audit events of one second. It is removed once it is closed and the log has them all.
import { appendFileSync, closeSync, fsync, fsyncSync, openSync, rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { promisify } from 'node:util'

/** Time in each second for which a node waits to sync audit events. Further events are synced in the background. */
const auditSyncMsMax = 100

export class EventFile {
  readonly second: number
  readonly #path: string
  readonly #descriptor: number
  #unconfirmed = 0
  #isClosed = false
  #waitedMs = 0
  #isDirty = false
  #syncing: Promise<void> | undefined

  constructor(path: string, second: number) {
    this.second = second
    this.#path = path
    this.#descriptor = openSync(path, 'a', 0o600)
  }

  /** Writes and syncs before it returns, and so before the request is answered. A flood must not stop the node, though. */
  async keep(json: string, appended: Promise<unknown>): Promise<void> {
    appendFileSync(this.#descriptor, `${json}\n`)
    this.#unconfirmed++
    if (this.#waitedMs < auditSyncMsMax) this.#syncNow()
    else {
      this.#isDirty = true
      this.#syncing ??= this.#syncInBackground()
    }
    const confirm = (): void => {
      this.#unconfirmed--
      this.#removeIfDone()
    }
    await Promise.all([appended.then(confirm), this.#syncing])
  }

  close(): void {
    this.#isClosed = true
    if (this.#syncing === undefined) closeSync(this.#descriptor)
    this.#removeIfDone()
  }

  #syncNow(): void {
    const startMs = performance.now()
    fsyncSync(this.#descriptor)
    // The name of a new file must be durable too. Windows cannot sync a folder.
    if (this.#waitedMs === 0 && process.platform !== 'win32') {
      using stack = new DisposableStack()
      fsyncSync(stack.adopt(openSync(dirname(this.#path), 'r'), closeSync))
    }
    this.#waitedMs += performance.now() - startMs
  }

  async #syncInBackground(): Promise<void> {
    try {
      while (this.#isDirty) {
        this.#isDirty = false
        await promisify(fsync)(this.#descriptor)
      }
    } finally {
      this.#syncing = undefined
      if (this.#isClosed) closeSync(this.#descriptor)
    }
  }

  #removeIfDone(): void {
    if (this.#isClosed && this.#unconfirmed === 0) rmSync(this.#path, { force: true })
  }
}
