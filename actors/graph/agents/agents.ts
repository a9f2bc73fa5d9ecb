// Installs agents on this device and manages their grants.
import { readFile } from 'node:fs/promises'
import { Fault, Mutex } from 'troupe'
import { record as anyObject } from '../../shared/schemas.ts'
import { GraphThread } from '../threads/graph-thread.ts'
import { names } from '../validation.ts'
import { check } from './agent-check.ts'
import { AgentHost } from './agent-host.ts'
import { AgentRunner } from './agent-runner.ts'
import { nextScheduledMs, noPermissions, parseGrant, parseManifest } from './manifest.ts'
import type { Node } from 'troupe'
import type { Device } from '../device.ts'
import type { AgentRecord, AgentThread } from './agent-runner.ts'

/** The most agents on one graph device. */
const graphAgentsMax = 64
const timerResolutionMs = 250
const bundled = ['tagger', 'tasks']

export interface Installation {
  /** Without a module, `name` is a bundled agent. */
  readonly module?: Uint8Array | undefined
  readonly manifest?: unknown
  readonly grant?: unknown
  readonly settings?: unknown
}

export class Agents {
  readonly #node: Node
  readonly #device: Device
  readonly #warn: (message: string) => void
  readonly #hosts = new Map<string, AgentHost>()
  readonly #thread: AgentThread = { sandboxes: new GraphThread('agents'), turns: new Mutex() }
  readonly #timer: NodeJS.Timeout

  constructor(node: Node, device: Device, warn: (message: string) => void) {
    this.#node = node
    this.#device = device
    this.#warn = warn
    for (const record of device.log.list<AgentRecord>('agent')) this.#start(record)
    const wake = (): void => this.#hosts.forEach((host) => host.wake())
    device.graph.on('changed', wake)
    this.#timer = setInterval(wake, timerResolutionMs).unref()
  }

  list(): AgentRecord[] {
    return [...this.#hosts.keys()].map((name) => this.get(name))
  }

  get(name: string): AgentRecord {
    return structuredClone(this.#host(name).runner.record)
  }

  async install(name: string, given: Installation): Promise<AgentRecord> {
    if (!/^[a-z][a-z\d-]{0,39}$/.test(name))
      throw check.fault('its name must be up to 40 lower-case letters, digits and hyphens')
    const source =
      given.module === undefined ? await readBundled(name) : { module: given.module, manifest: undefined }
    const declared = parseManifest(given.manifest ?? source.manifest)
    const manifest = {
      ...declared,
      settings: check.parse(anyObject, given.settings ?? declared.settings, 'settings'),
    }
    if (given.module === undefined) check.parse(names, Object.entries(manifest.settings).flat(), 'settings')
    const grant = parseGrant(given.grant ?? manifest.permissions, manifest)
    const handlers = await this.#thread.sandboxes.call('load', [source.module])
    if (!handlers.includes('on_change') && !handlers.includes('on_timer'))
      throw check.fault('it exports neither on_change nor on_timer')
    if (this.#hosts.size >= graphAgentsMax) throw check.fault(`a device has at most ${graphAgentsMax} agents`)
    if (this.#hosts.has(name))
      throw new Fault('graph-agent-exists', `The agent "${name}" is already installed`, {
        hint: 'Remove it first.',
      })
    const { log, graph } = this.#device
    log.write(`agent-module/${name}`, source.module)
    const progress = {
      cursor: graph.version,
      offset: 0,
      timerAtMs: undefined,
      scheduledAtMs: nextScheduledMs(manifest),
    }
    this.#start({ name, manifest, grant, status: 'active', ...progress, runs: 0, failures: 0, events: [] })
    return this.#change(name, {})
  }

  /** Replaces the grant, by default with all that the manifest requests, and resumes the agent. */
  grant(name: string, permissions?: unknown): AgentRecord {
    const { manifest } = this.get(name)
    return this.#change(name, {
      grant: parseGrant(permissions ?? manifest.permissions, manifest),
      status: 'active',
      failures: 0,
    })
  }

  revoke(name: string): AgentRecord {
    return this.#change(name, { grant: noPermissions, status: 'revoked' })
  }

  /** Calls `on_change` for one node, or for every node that the agent may read. */
  async run(name: string, id?: string): Promise<AgentRecord> {
    const { status } = this.get(name)
    if (status !== 'active')
      throw new Fault('graph-agent-denied', `The agent "${name}" is ${status}`, {
        hint: 'Run "graph agent grant".',
      })
    if (id !== undefined) this.#device.graph.get(id)
    await this.#host(name).run(id)
    return this.get(name)
  }

  async remove(name: string): Promise<void> {
    const stopped = this.#host(name).stop()
    this.#hosts.delete(name)
    this.#device.log.remove(`agent/${name}`)
    this.#device.log.remove(`agent-module/${name}`)
    await Promise.all([stopped, this.#thread.sandboxes.call('unload', [name])])
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer)
    await Promise.all(this.#hosts.values().map((host) => host.stop()))
    await this.#thread.sandboxes.close()
  }

  #start(record: AgentRecord): void {
    this.#hosts.set(
      record.name,
      new AgentHost(this.#node, new AgentRunner(this.#device, record, this.#thread), this.#warn),
    )
  }

  #change(name: string, fields: Partial<AgentRecord>): AgentRecord {
    const { runner } = this.#host(name)
    Object.assign(runner.record, fields)
    runner.save()
    return this.get(name)
  }

  #host(name: string): AgentHost {
    const host = this.#hosts.get(name)
    if (host !== undefined) return host
    throw new Fault('graph-agent-unknown', `No agent is named "${name}"`, { hint: 'See "graph agents".' })
  }
}

async function readBundled(name: string): Promise<{ module: Uint8Array; manifest: unknown }> {
  if (!bundled.includes(name))
    throw check.fault(`give a module and a manifest, or one of the names ${bundled.join(', ')}`)
  const folder = new URL('./assets/', import.meta.url)
  return {
    module: await readFile(new URL(`${name}.wasm`, folder)),
    manifest: JSON.parse(await readFile(new URL(`${name}.json`, folder), 'utf8')),
  }
}
