// The academy on one node: routes requests to the coordinator, and runs it while the store is here.
import { hash, randomUUID } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Fault } from 'troupe'
import { clusterKey } from 'troupe/identity'
import { Signer, savePublicKey } from '../avatar/signing.ts'
import { storePath } from '../store/store.ts'
import { fail, messageOf } from '../text.ts'
import { entityTypes } from '../world/records.ts'
import { Coordinator, unavailable } from './coordinator.ts'
import { applyFiles, readFiles, scanFolder } from './entity-files.ts'
import { serveJoinTokens } from './registry.ts'
import { repeat } from './repeat.ts'
import { uploadUsage } from './upstream.ts'
import type { AppContext, FaultRecord } from 'troupe'
import type { Config } from '../config.ts'
import type { Principal } from '../world/world.ts'
import type { FolderFile } from './entity-files.ts'

/** How long an academy request is retried during a failover. */
const academyRetryMsMax = 30_000
const publicKeySetting = 'academy.key'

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

const loadFiles: RequestHandler = ({ world }, { input }) => {
  const { origin, files } = input as { origin: string; files: FolderFile[] }
  return applyFiles(world, origin, files)
}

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
    this.#handlers = new Map([...handlers, ['load files', loadFiles]])
  }

  async start(): Promise<void> {
    const app = this.#app
    const { node, config, dataDir } = app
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
    void repeat(app, 'start the coordinator', 250, () => this.#followStore())
    if (!this.#isTrusted) return
    node.cluster?.trustedPeers.provide('academy.request', (request: Request) => this.#handle(request))
    node.cluster?.trustedPeers.provide('academy.joinTokens', (id?: string) => serveJoinTokens(node, id))
    const folder = resolve(config.entities ?? join(dataDir, 'entities'))
    if (config.entities === undefined)
      for (const path of ['developers', ...entityTypes.map((type) => `shared/${type}`)])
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
    if (node.cluster === undefined) await this.#reloadFolder(folder)
    void repeat(app, 'load the entity folder', 500, () => this.#reloadFolder(folder))
    if (config.upstream !== undefined)
      void repeat(
        app,
        'send statistics',
        config.billingMs,
        () => this.coordinator && uploadUsage(this.coordinator),
      )
  }

  async stop(): Promise<void> {
    try {
      if (this.#app.node.cluster?.mayAct !== false) await this.coordinator?.bill()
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
    const deadlineMs = performance.now() + academyRetryMsMax
    let response: Response | undefined
    while (response === undefined) {
      try {
        response = await this.#send(request)
      } catch (error) {
        if (!Fault.is(error)) throw error
        if (this.#app.signal.aborted || performance.now() > deadlineMs) unavailable(error.message)
        await sleep(200)
      }
    }
    if (response.fault !== undefined) throw Fault.from(response.fault)
    return response.result
  }

  /** A node that is rejoining has no member record, and its requests wait. */
  get #isTrusted(): boolean {
    const { cluster } = this.#app.node
    return cluster?.facts.member(cluster.member) === undefined || cluster.trustedPeers.isTrusted
  }

  get #hostsStore(): boolean {
    const { cluster } = this.#app.node
    return cluster === undefined || cluster.facts.home(storePath)?.member === cluster.member
  }

  #send(request: Request): Promise<Response> {
    const { cluster } = this.#app.node
    if (cluster === undefined || this.#hostsStore) return this.#handle(request)
    const host =
      cluster.facts.member(cluster.facts.home(storePath)?.member ?? 0) ??
      unavailable('no node hosts its store')
    return cluster.trustedPeers.call(host.name, 'academy.request', request)
  }

  async #handle(request: Request): Promise<Response> {
    if (this.#app.node.cluster?.mayAct === false) unavailable('this node has lost contact with the cluster')
    const coordinator = (await this.#followStore()) ?? unavailable('its store has moved')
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
      if (!Fault.is(error) || coordinator.signal.aborted) throw error
      return { fault: error.toJSON() }
    }
  }

  /** Opens or closes the coordinator, so that it runs exactly where the store does. */
  async #followStore(): Promise<Coordinator | undefined> {
    this.#savePublicKey()
    const epoch = this.#app.node.cluster?.facts.home(storePath)?.epoch
    if (this.#app.signal.aborted) return undefined
    if (!this.#hostsStore || epoch !== this.#storeEpoch || this.coordinator?.signal.aborted === true) {
      this.coordinator?.close()
      this.coordinator = undefined
    }
    if (this.coordinator !== undefined || !this.#hostsStore) return this.coordinator
    this.#opening ??= this.#open(epoch).finally(() => (this.#opening = undefined))
    return this.#opening
  }

  async #open(epoch: number | undefined): Promise<Coordinator> {
    const { node } = this.#app
    const signer = new Signer(clusterKey(node).derive('academy signing'))
    const value = signer.publicKey
    if (node.cluster?.settings.get(publicKeySetting) !== value)
      await node.cluster?.settings.set(publicKeySetting, value)
    this.#savePublicKey(value)
    this.coordinator = await Coordinator.open(this.#app, signer)
    this.#storeEpoch = epoch
    return this.coordinator
  }

  /** Only trusted nodes can change a cluster setting. */
  #savePublicKey(pem = this.#app.node.cluster?.settings.get(publicKeySetting)): void {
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
    const problems = (await this.request('load files', { id: 'system', isAdmin: true }, input)) as string[]
    for (const problem of problems) this.#app.log.warn(problem)
    this.#loadedFingerprint = fingerprint
  }
}
