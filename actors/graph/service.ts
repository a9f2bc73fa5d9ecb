// The app's state: a device with its agents, or the reason why it is locked.
import { Fault } from 'troupe'
import { createEmbedder } from 'troupe/search'
import { Agents } from './agents/agents.ts'
import { startDevice, unlockDevice } from './device.ts'
import { Keyring } from './keys/keyring.ts'
import type { AppContext } from 'troupe'
import type { EmbedderConfig } from 'troupe/search'
import type { Device, DeviceOptions } from './device.ts'

export interface GraphConfig extends Omit<DeviceOptions, 'embedder' | 'warn'> {
  readonly embedder?: EmbedderConfig | undefined
}

export interface OpenDevice extends Device {
  readonly agents: Agents
}

export class GraphService {
  readonly keyring: Keyring
  readonly #context: AppContext<GraphConfig>
  #open: { device: OpenDevice; master: Buffer } | undefined
  #closedReason: unknown
  #transition: Promise<unknown> = Promise.resolve()

  constructor(context: AppContext<GraphConfig>) {
    this.#context = context
    this.keyring = new Keyring(context.dataDir)
  }

  /** A missing or wrong passphrase leaves the graph locked, so that it can be unlocked or recovered later. */
  async start(): Promise<void> {
    const { dataDir, config } = this.#context
    try {
      await this.#reopen(await unlockDevice(dataDir, config.passphrase))
    } catch (error) {
      if (!Fault.is(error) || error.code !== 'graph-locked') throw error
      this.#closedReason = error
    }
  }

  get isLocked(): boolean {
    return this.#open === undefined
  }

  get device(): OpenDevice {
    return this.#require().device
  }

  unlock(passphrase: string): Promise<void> {
    return this.#exclusively(async () => {
      const master = await this.keyring.unlock(passphrase)
      if (this.isLocked) await this.#reopen(master)
    })
  }

  /** Needs an unlocked graph or a recovery code. Returns a new recovery code. */
  setPassphrase(passphrase: string, recoveryCode?: string): Promise<string> {
    return this.#exclusively(async () => {
      const master = recoveryCode === undefined ? this.#require().master : this.keyring.recover(recoveryCode)
      const mustReopen = this.isLocked || !this.keyring.hasPassphrase
      await this.keyring.setPassphrase(master, passphrase)
      if (mustReopen) await this.#reopen(master)
      return this.createRecoveryCode()
    })
  }

  createRecoveryCode(): string {
    return this.keyring.createRecoveryCode(this.#require().master)
  }

  stop(): Promise<void> {
    return this.#exclusively(() => this.#close())
  }

  #require(): { device: OpenDevice; master: Buffer } {
    if (this.#open === undefined) throw this.#closedReason
    return this.#open
  }

  async #reopen(master: Buffer): Promise<void> {
    await this.#close()
    const { dataDir, config, log, node } = this.#context
    const warn = (message: string): void => log.warn(message)
    const device = await startDevice(dataDir, master, {
      ...config,
      embedder: createEmbedder(config.embedder),
      warn,
    })
    this.#open = { device: { ...device, agents: new Agents(node, device, warn) }, master }
  }

  async #close(): Promise<void> {
    const device = this.#open?.device
    this.#open = undefined
    this.#closedReason = new Fault('graph-unavailable', 'The graph is being opened or closed', {
      hint: 'Retry in a moment.',
    })
    await device?.agents.stop()
    await device?.close()
  }

  #exclusively<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#transition.then(work)
    this.#transition = result.catch(() => {})
    return result
  }
}
