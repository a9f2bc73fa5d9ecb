// Keeps the front-end files of the other nodes' builds. During a rollout, a page that one release has served may ask a
// node of the other release for its scripts, and a page that stays open may ask after its release has left.
import { readdir, readFile } from 'node:fs/promises'
import { extname, sep } from 'node:path'
import { expired, within } from '../../../runtime/time/timeout.ts'
import { findFile, memoryFile } from './static-files.ts'
import type { AppContext } from '../../apps/app-context.ts'
import type { Site, StaticFile } from './static-files.ts'

/** Bytes of other builds' front-end files that a node keeps. Further files are not found there. */
export const otherBuildsBytesMax = 67_108_864
/** The size of a front-end file that a node of another build serves. */
export const otherBuildFileBytesMax = 8_388_608
const refreshMs = 300_000
/** At least an hour after the build has left, which may be just before a refresh. */
const keptMs = 3_600_000 + refreshMs
const exchangeMs = 10_000

interface Listed {
  readonly path: string
  readonly size: number
  /** The time since a node was last seen to have the file in its own build. */
  readonly ageMs: number
}

export class OtherBuilds {
  readonly #context: AppContext
  readonly #site: Site
  readonly #kept = new Map<string, { readonly file: StaticFile; seenMs: number }>()

  constructor(context: AppContext, site: Site) {
    this.#context = context
    this.#site = site
  }

  find(path: string): StaticFile | undefined {
    return this.#kept.get(path)?.file
  }

  /** Call before the node serves pages. Resolves once it has the others' files, and they have its files. */
  async exchange(): Promise<void> {
    const { peers, node } = this.#context
    peers.provide('list-files', () => this.#list())
    peers.provide('read-file', (path: string) => this.#read(path))
    peers.provide('fetch-files', (from: string) => this.#fetchFrom(from))
    this.#context.upkeep(refreshMs, 'refresh the files of other builds', () => this.#refresh())
    // Nodes without a front end lack these methods.
    const given = peers.names.map((name) => peers.call(name, 'fetch-files', node.name))
    const all = Promise.allSettled([this.#fetchFromAll(), ...given])
    if ((await within(node.runtime.host.clock, { ms: exchangeMs }, all)) === expired)
      this.#context.log.warn(
        `Serving pages although some nodes have not exchanged their files within ${exchangeMs} ms`,
      )
  }

  async #refresh(): Promise<void> {
    if (this.#kept.size > 0) await this.#fetchFromAll()
    for (const [path, { seenMs }] of this.#kept)
      if (this.#context.clock.now() - seenMs > keptMs) this.#kept.delete(path)
  }

  /** One node at a time, because most have the same files. */
  async #fetchFromAll(): Promise<void> {
    for (const name of this.#context.peers.names) await this.#fetchFrom(name).catch(() => undefined)
  }

  async #fetchFrom(name: string): Promise<void> {
    const { peers, clock, log } = this.#context
    const own = new Set(await this.#ownPaths())
    const skipped: string[] = []
    for (const { path, size, ageMs } of await peers.call<Listed[]>(name, 'list-files')) {
      if (own.has(path) || ageMs > keptMs) continue
      const seenMs = clock.now() - ageMs
      const known = this.#kept.get(path)
      if (known !== undefined) known.seenMs = Math.max(known.seenMs, seenMs)
      else if (!this.#hasRoomFor(size)) skipped.push(path)
      else {
        const bytes = await peers.call<Uint8Array | undefined>(name, 'read-file', path)
        if (bytes !== undefined) this.#kept.set(path, { file: memoryFile(path, Buffer.from(bytes)), seenMs })
      }
    }
    if (skipped.length > 0)
      log.warn(`There is no room for ${skipped.length} front-end files of ${name}, such as ${skipped[0]}`)
  }

  #hasRoomFor(size: number): boolean {
    const total = this.#kept.values().reduce((sum, { file }) => sum + file.size, size)
    return size <= otherBuildFileBytesMax && total <= otherBuildsBytesMax
  }

  async #list(): Promise<Listed[]> {
    const listed: Listed[] = []
    for (const path of await this.#ownPaths()) {
      const file = await findFile(this.#site, path)
      // A page always comes from the node's own release.
      if (file !== undefined && extname(file.path) !== '.html')
        listed.push({ path, size: file.size, ageMs: 0 })
    }
    const nowMs = this.#context.clock.now()
    for (const [path, { file, seenMs }] of this.#kept)
      listed.push({ path, size: file.size, ageMs: nowMs - seenMs })
    return listed
  }

  async #read(path: string): Promise<unknown> {
    const own = await findFile(this.#site, path)
    return own === undefined ? this.find(path)?.read() : await readFile(own.path)
  }

  /** Empty if the front end is not built. */
  async #ownPaths(): Promise<string[]> {
    const names = await readdir(this.#site.root, { recursive: true }).catch(() => [])
    return names.map((name) => `/${name.replaceAll(sep, '/')}`)
  }
}
