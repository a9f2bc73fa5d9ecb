// The lock-file protocol: at most one process holds a folder, and a dead holder's lock can be taken over.
import { tryParseJson } from '../json/parse-json.ts'
import type { ProcessIdentity } from '../process-identity.ts'

/** Bounds the attempts and the chain of dead successors. Each step requires another process to start or die. */
export const lockTriesMax = 64

/** File operations, each atomic across processes. */
export interface LockFiles {
  /** Creates a file whose name is unique to the caller. */
  make(name: string, text: string): Promise<void>
  /** Undefined if the file is missing. */
  read(name: string): Promise<string | undefined>
  /** Creates a hard link; false if the target exists or the source is missing. */
  link(from: string, to: string): Promise<boolean>
  /** Renames, replacing the target; false if the source is missing. */
  rename(from: string, to: string): Promise<boolean>
  /** Ignores a missing file. */
  unlink(name: string): Promise<void>
  names(): Promise<string[]>
}

export interface Claimant extends ProcessIdentity {
  /** Globally unique. */
  readonly token: string
  /** It took the operating system's lock before it wrote this claim. Releases before 0.4.0 do not say. */
  readonly hasOsLock?: boolean
}

/** `mine`: acquired. `held`: a live process has it. `busy`: too much contention. */
export type ClaimResult =
  | { readonly kind: 'mine' }
  | { readonly kind: 'held'; readonly pid: number }
  | { readonly kind: 'busy' }

type Step = ClaimResult | { readonly kind: 'again' }

/**
 * The file `lock` identifies its holder by a token. It is only ever
 * - created, by hard-linking a complete file, which only one process can win;
 * - replaced, by the dead holder's successor. `lock.after.TOKEN` is also a link, so the successor is unique. A dead
 * successor gets its own;
 * - removed, by its holder.
 * A successor file is deleted only after `lock` holds another token, and tokens never repeat. So a process that
 * becomes the successor and *then* finds `lock` unchanged is the only one that can replace it. A slower process
 * finds another token and backs off.
 */
export class LockProtocol {
  readonly #files: LockFiles
  readonly #me: Claimant
  readonly #isRunning: (other: Claimant) => Promise<boolean>

  constructor(files: LockFiles, me: Claimant, isRunning: (other: Claimant) => Promise<boolean>) {
    this.#files = files
    this.#me = me
    this.#isRunning = isRunning
  }

  async acquire(): Promise<ClaimResult> {
    const own = `lock.${this.#me.token}`
    try {
      for (let i = 0; i < lockTriesMax; i++) {
        const step = await this.#try(own)
        if (step.kind === 'mine') await this.#cleanUpOrRelease()
        if (step.kind !== 'again') return step
      }
      return { kind: 'busy' }
    } finally {
      await this.#files.unlink(own)
    }
  }

  async release(): Promise<void> {
    const text = await this.#files.read('lock')
    if (text !== undefined && claimantOf(text, 0).token === this.#me.token) await this.#files.unlink('lock')
  }

  async #try(own: string): Promise<Step> {
    // A process that acquired the lock in the meantime may have deleted this file.
    if ((await this.#files.read(own)) === undefined) await this.#files.make(own, JSON.stringify(this.#me))
    if (await this.#files.link(own, 'lock')) return { kind: 'mine' }
    const text = await this.#files.read('lock')
    return text === undefined ? { kind: 'again' } : this.#takeOver(text, own)
  }

  async #takeOver(text: string, own: string): Promise<Step> {
    const last = await this.#lastSuccessor(text)
    if ('kind' in last) return last
    const successorFile = `lock.after.${last.token}`
    if (!(await this.#files.link(own, successorFile))) return { kind: 'again' }
    const isStill = (await this.#files.read('lock')) === text
    if (isStill && (await this.#files.rename(own, 'lock'))) return { kind: 'mine' }
    await this.#files.unlink(successorFile)
    return { kind: 'again' }
  }

  /** Follows the successor chain to its dead end or to a live process. */
  async #lastSuccessor(text: string): Promise<Claimant | Step> {
    let last = claimantOf(text, 0)
    for (let i = 1; i < lockTriesMax; i++) {
      if (last.pid > 0 && (await this.#isRunning(last))) return { kind: 'held', pid: last.pid }
      const successor = await this.#files.read(`lock.after.${last.token}`)
      if (successor === undefined) return last
      last = claimantOf(successor, i)
    }
    return { kind: 'busy' }
  }

  /** Releases the lock if cleanup fails, since the caller sees a failure. */
  async #cleanUpOrRelease(): Promise<void> {
    try {
      await this.#sweep()
    } catch (error) {
      await this.release()
      throw error
    }
  }

  /** Deletes files left by dead processes and losing contenders. */
  async #sweep(): Promise<void> {
    for (const name of await this.#files.names()) {
      if (name.startsWith('lock.')) await this.#files.unlink(name)
    }
  }
}

/**
 * Only complete files are linked, so an unparsable file dates from a machine crash and its writer is dead. This
 * happens once per file, so the placeholder token is not reused either.
 */
export function claimantOf(text: string, depth: number): Claimant {
  const damaged = { pid: 0, startTime: '', bootId: '', token: `damaged-${depth}` }
  const { pid, startTime, bootId, token, hasOsLock } = Object(tryParseJson(text)) as Record<string, unknown>
  if (typeof startTime !== 'string' || typeof bootId !== 'string') return damaged
  if (typeof token !== 'string' || !/^[\w-]{1,64}$/.test(token)) return damaged
  const isPid = typeof pid === 'number' && Number.isInteger(pid) && pid > 0 && pid < 2 ** 31
  return isPid ? { pid, startTime, bootId, token, hasOsLock: hasOsLock === true } : damaged
}
