// The academy on one node: routes requests to the coordinator, and runs it while the store is here.
import { hash, randomUUID } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { Fault, withRetry } from 'troupe'
import { clusterKey } from 'troupe/identity'
import { messageOf } from '../../shared/values.ts'
import { avatarPath } from '../avatar/protocol.ts'
import { Signer, savePublicKey } from '../avatar/signing.ts'
import { storePath } from '../store/store.ts'
import { fail } from '../text.ts'
import { classWithCode } from '../world/classes.ts'
import { entityTypes } from '../world/records.ts'
import { Coordinator, unavailable } from './coordinator.ts'
import { applyFiles, readFiles, scanFolder } from './entity-files.ts'
import { findAvatarPath, moveAvatar } from './operator-moves.ts'
import { serveJoinTokens } from './registry.ts'
import { uploadUsage } from './upstream.ts'
import { coordinatorsPath, seats, supervised } from './coordinator-actor.ts'
import type { AppContext, AppMove, FaultRecord } from 'troupe'
import type { Config } from '../config.ts'
import type { Principal } from '../world/world.ts'
import type { FolderFile } from './entity-files.ts'

const system = { id: 'system', isAdmin: true }
const publicKeySetting = 'academy.key'
/** The coordinator has closed, or its node is still starting the app or fetching the cluster key. */
const outageCodes = new Set(['academy-unavailable', 'call-unknown', 'key-unavailable'])

export interface Request {
  readonly id: string
  readonly name: string
  readonly user: Principal
  readonly input: unknown
}

export type RequestHandler = (coordinator: Coordinator, request: Request) => Promise<unknown>

/** Separates a command's own fault, which is final, from a failure to reach the coordinator. */
interface Response {
  readonly result?: unknown
  readonly fault?: FaultRecord
}

const loadFiles: RequestHandler = ({ node, world }, { input }) => {
  const { origin, files } = input as { origin: string; files: FolderFile[] }
  return applyFiles(node, world, origin, files)
}

const findClass: RequestHandler = ({ world }, { input }) =>
  Promise.resolve(classWithCode(world, String(input)).id)

export class Service {
  /** Set while this node runs it. */
  coordinator: Coordinator | undefined
  readonly #app: AppContext<Config>
  readonly #handlers: ReadonlyMap<string, RequestHandler>
  #opening: Promise<Coordinator> | undefined
  #storeEpoch: number | undefined
  #publicKey = ''
  #loadedFingerprint: string | undefined
  #scannedFingerprint: string | undefined

  constructor(app: AppContext<Config>, handlers: Iterable<readonly [string, RequestHandler]>) {
    this.#app = app
    this.#handlers = new Map([
      ...handlers,
      ['load files', loadFiles],
      ['find class', findClass],
      ['find avatar', findAvatarPath],
      ['move avatar', moveAvatar],
    ])
  }

  async start(): Promise<void> {
    const app = this.#app
    const { cluster, config, dataDir, peers } = app
    if (
      config.upstream !== undefined &&
      (!/^https?:\/\/./.test(config.upstream) || config.upstreamToken === undefined)
    )
      fail(
        'config-invalid',
        'academy.upstream must be an HTTP URL, and needs academy.upstreamToken',
        'Set both, or neither.',
      )
    this.#savePublicKey()
    seats.set(config, this)
    if (!this.#isTrusted) return
    peers.provide('request', (request: Request) => this.#handle(request))
    peers.provide('joinTokens', (id?: string) => serveJoinTokens(cluster, id))
    const folder = resolve(config.entities ?? join(dataDir, 'entities'))
    if (config.entities === undefined)
      for (const path of ['developers', 'lessons', ...entityTypes.map((type) => `shared/${type}`)])
        mkdirSync(join(folder, path), { recursive: true })
    this.#scannedFingerprint = await scanFolder(folder).then(
      ({ fingerprint }) => fingerprint,
      (error: unknown) =>
        fail(
          'config-invalid',
          `Cannot read the entity folder: ${messageOf(error)}`,
          'Check academy.entities.',
        ),
    )
    if (cluster.isStandalone) await this.#reloadFolder(folder)
    app.upkeep(500, 'load the entity folder', () => this.#reloadFolder(folder))
    if (config.upstream !== undefined)
      app.every(config.billingMs, 'send statistics', () => this.coordinator && uploadUsage(this.coordinator))
  }

  async stop(): Promise<void> {
    try {
      if (this.#app.cluster.mayAct) await this.coordinator?.bill()
    } finally {
      this.coordinator?.close()
    }
  }

  /** Retries with the same request ID while the coordinator fails over. */
  async request(name: string, user: Principal, input: unknown): Promise<unknown> {
    if (!this.#isTrusted)
      fail(
        'academy-forbidden',
        'This node only hosts avatars: it is not a trusted node',
        'Log in on a trusted node, and type "home" to run your avatar here.',
      )
    const request = { id: randomUUID(), name, user, input }
    const response = await withRetry(() => this.#send(request), { signal: this.#app.signal }).catch(
      (error: unknown) => {
        if (Fault.is(error) && error.code === 'service-unavailable') unavailable(error.message)
        throw error
      },
    )
    if (response.fault !== undefined) throw Fault.from(response.fault)
    return response.result
  }

  /** @throws {Fault} `avatar-unknown` */
  async pathOf(name: string): Promise<string | undefined> {
    const { cluster, node } = this.#app
    if (name === coordinatorsPath) return `${name}/${cluster.homeOf(storePath)?.node ?? node.name}`
    return name.includes('/') ? undefined : ((await this.request('find avatar', system, name)) as string)
  }

  async move(move: AppMove): Promise<boolean> {
    if (move.path.startsWith(`${coordinatorsPath}/`)) {
      // The coordinator follows its store.
      await this.#app.call('move', { actor: storePath, to: move.node, dryRun: move.isDryRun })
      return true
    }
    if (!move.path.startsWith(avatarPath(''))) return false
    await this.request('move avatar', system, move)
    return true
  }

  /** A node that is rejoining has no member record, and its requests wait. */
  get #isTrusted(): boolean {
    const { cluster } = this.#app
    return cluster.self === undefined || cluster.isTrusted
  }

  get #hostsStore(): boolean {
    const { cluster } = this.#app
    const host = cluster.homeOf(storePath)?.member
    return cluster.isStandalone || (host !== undefined && host.number === cluster.self?.number)
  }

  /** The coordinator's own outages become faults that `withRetry` repeats. */
  async #send(request: Request): Promise<Response> {
    const { cluster, peers } = this.#app
    try {
      if (this.#hostsStore) return await this.#handle(request)
      const host = cluster.homeOf(storePath)?.member ?? unavailable('no node hosts its store')
      return await peers.call(host.name, 'request', request)
    } catch (error) {
      if (!Fault.is(error) || !outageCodes.has(error.code)) throw error
      throw new Fault('service-unavailable', error.message, {
        hint: error.hint,
        cause: error,
        details: { isTransient: true },
      })
    }
  }

  async #handle(request: Request): Promise<Response> {
    if (!this.#app.cluster.mayAct) unavailable('this node has lost contact with the cluster')
    const coordinator = (await this.followStore()) ?? unavailable('its coordinator is moving or restarting')
    try {
      const handler =
        this.#handlers.get(request.name) ??
        fail(
          'command-unknown',
          `The coordinator has no command "${request.name}"`,
          'Run the same version on all nodes.',
        )
      const result = await handler(coordinator, request)
      await coordinator.world.database.flushed()
      return { result }
    } catch (error) {
      if (!Fault.is(error)) throw error
      if (coordinator.signal.aborted) unavailable(error.message)
      return { fault: error.toJSON() }
    }
  }

  /** Opens or closes the coordinator, so that it runs exactly where the store does. */
  async followStore(): Promise<Coordinator | undefined> {
    this.#savePublicKey()
    const epoch = this.#app.cluster.homeOf(storePath)?.epoch
    if (this.#app.signal.aborted || !supervised.has(this.#app.config)) return undefined
    if (!this.#hostsStore || epoch !== this.#storeEpoch || this.coordinator?.signal.aborted === true)
      this.closeCoordinator()
    if (this.coordinator !== undefined || !this.#hostsStore) return this.coordinator
    this.#opening ??= this.#open(epoch).finally(() => (this.#opening = undefined))
    return this.#opening
  }

  closeCoordinator(): void {
    this.coordinator?.close()
    this.coordinator = undefined
  }

  async #open(epoch: number | undefined): Promise<Coordinator> {
    const { cluster, node } = this.#app
    const signer = new Signer(clusterKey(node).derive('academy signing'))
    const value = signer.publicKey
    if (cluster.settings?.get(publicKeySetting) !== value)
      await cluster.settings?.set(publicKeySetting, value)
    this.#savePublicKey(value)
    this.coordinator = await Coordinator.open(this.#app, signer)
    this.#storeEpoch = epoch
    return this.coordinator
  }

  /** Only trusted nodes can change a cluster setting. */
  #savePublicKey(pem = this.#app.cluster.settings?.get(publicKeySetting)): void {
    if (pem === undefined || pem === this.#publicKey) return
    savePublicKey(this.#app.dataDir, pem)
    this.#publicKey = pem
  }

  /** Waits for two equal scans, because editors save by deleting or truncating a file first. */
  async #reloadFolder(folder: string): Promise<void> {
    const { paths, fingerprint } = await scanFolder(folder)
    const isStable = fingerprint === this.#scannedFingerprint
    this.#scannedFingerprint = fingerprint
    if (!isStable || fingerprint === this.#loadedFingerprint) return
    // The folder is part of the origin, so a start with another folder does not remove the entities of this one.
    const { node, config } = this.#app
    const origin =
      config.entities === undefined ? node.name : `${node.name}-${hash('sha256', folder).slice(0, 8)}`
    const input = { origin, files: await readFiles(folder, paths) }
    const problems = (await this.request('load files', system, input)) as string[]
    for (const problem of problems) this.#app.log.warn(problem)
    this.#loadedFingerprint = fingerprint
  }
}
