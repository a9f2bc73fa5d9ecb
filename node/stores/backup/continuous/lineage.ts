// Decides whether a node's data continues a backup, and how long the last writer must be silent before it may go on.
import { openSnapshot } from '../file-snapshot.ts'
import { tokenOf } from './archive.ts'
import { nameOfRange, rangesOf } from './file-ranges.ts'
import type { Cluster } from '../../../cluster/cluster.ts'
import type { Archive, Head, Holder } from './archive.ts'
import type { BackupLink } from './backup-link.ts'

/** The lease that a cut gives its writer. Writers renew a lease when half of it is over. */
export const busyLeaseMs = 30_000
/** The lease of a writer that has nothing to upload. */
export const idleLeaseMs = 120_000
/** The cluster setting that holds the tokens. */
export const tokensSetting = 'service.backup-tokens'

/** Tokens of failed attempts are kept, because a write whose response was lost may still arrive. */
const attemptsKept = 4

/** A lone node keeps its tokens in its journal folder, and a cluster in the council. */
export class Lineage {
  readonly #link: BackupLink
  readonly #cluster: Cluster | undefined
  readonly #sharedAtStart: readonly string[]

  constructor(link: BackupLink, cluster?: Cluster) {
    this.#link = link
    this.#cluster = cluster
    this.#sharedAtStart = this.#shared()
  }

  async tokens(): Promise<string[]> {
    await this.#cluster?.councilClient.council.read()
    return [...(await this.#link.position()).tokens, ...this.#shared()]
  }

  /** Must be durable before the head gets the next token. */
  async record(current: string, next: string): Promise<void> {
    const tokens = [...new Set([...(await this.tokens()).slice(-attemptsKept), current, next])]
    if (this.#cluster === undefined) await this.#link.savePosition({ tokens })
    else await this.#cluster.settings.set(tokensSetting, tokens.join())
  }

  /** How long the head must stay unchanged before `own` may write. Undefined if the data does not continue it. */
  async waitMs(archive: Archive, head: Head, own: Holder): Promise<number | undefined> {
    const { holder, token = '', leaseMs = busyLeaseMs } = head
    if (holder?.run === own.run || (holder === undefined && head.atMs === 0)) return 0
    if (!(await this.tokens()).includes(tokenOf(head))) {
      if (head.atMs === 0) return leaseMs
      return head.token === undefined && (await this.#hasShippedLog(archive, head)) ? 0 : undefined
    }
    // This process holds the folder's lock, so the previous one has ended.
    if (holder?.folder === own.folder && holder.boot === own.boot) return 0
    // A token that arrived through the running council comes from this very cluster, and not from a copy.
    if (this.#shared().includes(token) && !this.#sharedAtStart.includes(token)) return 0
    const { isRestored = false, copiedTokens = [] } = await this.#link.position()
    // A moved folder cannot be told from a copy whose original is stopped, so the operator has to say which it is.
    if (this.#cluster !== undefined) return copiedTokens.includes(token) ? undefined : leaseMs
    return holder?.folder === own.folder || isRestored ? leaseMs : undefined
  }

  /** Call at the start. The last writer of a cluster may be any node, so each node notes whether its own folder is a copy. */
  async noteFolder({ folder }: Holder): Promise<void> {
    if (this.#cluster === undefined) return
    const position = await this.#link.position()
    if (position.folder === folder) return
    const copiedTokens = position.folder === undefined ? [] : this.#sharedAtStart
    await this.#link.savePosition({ ...position, tokens: position.tokens.slice(-2), folder, copiedTokens })
  }

  #shared(): string[] {
    return this.#cluster?.settings.get(tokensSetting)?.split(',') ?? []
  }

  /** Version 0.3.0 stored no tokens. Its writer is the node that still has the very log file that was shipped last. */
  async #hasShippedLog(archive: Archive, head: Head): Promise<boolean> {
    const { files } = await archive.cut(head.atMs)
    const logs = files.filter(({ kind, path }) => kind === 'journal' && path.endsWith('.log'))
    const snapshot = await openSnapshot(this.#link.folder, 'journal', false)
    const isLocal = async (file: (typeof logs)[number]): Promise<boolean> => {
      const local = snapshot.files.find(({ path }) => path === file.path)
      if (local === undefined || local.identity !== file.identity || local.bytes < file.bytes) return false
      const last = rangesOf(file, (await archive.store.list(file.prefix)).keys()).at(-1)
      if (last === undefined) return false
      const shipped = (await archive.get(nameOfRange(last))).subarray(0, file.bytes - last.from)
      return shipped.equals(await snapshot.read(file.path, last.from, shipped.length))
    }
    try {
      for (const newest of new Map(logs.map((file) => [file.node, file])).values())
        if (await isLocal(newest)) return true
      return false
    } finally {
      await snapshot.close()
    }
  }
}
