// The administrator sessions that were signed out, kept on disk and in a cluster setting until they expire.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Fault } from '../../../../runtime/faults/fault.ts'
import { replaceFile } from '../../../platform/replace-file.ts'
import type { Settings } from '../../../cluster/consensus/coordination.ts'

/** What fits in a setting. A full list also ends every session older than those in it. */
const sessionsKept = 256
const settingKey = 'ended-sessions-v1'

/** A session is identified by its expiry time, which its signature covers. */
export class EndedSessions {
  readonly #file: string
  readonly #settings: Settings | undefined
  #ownMs: number[] = []

  constructor(dataDir: string, settings: Settings | undefined) {
    this.#file = join(dataDir, 'ended-sessions.json')
    this.#settings = settings
    if (existsSync(this.#file))
      this.#ownMs = (JSON.parse(readFileSync(this.#file, 'utf8')) as { expiriesMs: number[] }).expiriesMs
  }

  has(expiresMs: number): boolean {
    return covers(this.#all(), expiresMs)
  }

  /** @throws {Fault} `council-unreachable` if the session has ended on this node only */
  async add(expiresMs: number): Promise<void> {
    this.#ownMs = current([...this.#ownMs, expiresMs])
    replaceFile(this.#file, JSON.stringify({ version: 1, expiriesMs: this.#ownMs }))
    await this.publish().catch((cause: unknown) => {
      throw new Fault('council-unreachable', `Signed out on this node only: ${String(cause)}`, {
        hint: 'A trusted node tells the others when it reaches the cluster again.',
        cause,
      })
    })
  }

  /** Call it periodically: it repairs a failed write, and one that another node's write replaced. */
  async publish(): Promise<void> {
    const shared = this.#shared()
    if (current(this.#ownMs).every((ms) => covers(shared, ms))) return
    await this.#settings?.set(settingKey, this.#all().join(' '))
  }

  #all(): number[] {
    return current([...this.#ownMs, ...this.#shared()])
  }

  #shared(): number[] {
    return current(this.#settings?.get(settingKey)?.split(' ').map(Number) ?? [])
  }
}

function current(expiriesMs: readonly number[]): number[] {
  return [...new Set(expiriesMs)]
    .filter((ms) => ms > Date.now())
    .toSorted((a, b) => a - b)
    .slice(-sessionsKept)
}

function covers(endedMs: readonly number[], expiresMs: number): boolean {
  return endedMs.includes(expiresMs) || (endedMs.length === sessionsKept && expiresMs < (endedMs[0] ?? 0))
}
